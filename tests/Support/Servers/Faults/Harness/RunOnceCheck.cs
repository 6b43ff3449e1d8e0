using AspireElection.FaultNodes;
using AspireElection.Jobs;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>Checks that <see cref="OnceJob"/> takes effect, and never again after it is recorded as done.</summary>
/// <remarks>
/// Before that, it may take effect once per term: a stall can end a term between the effect and its record, and the
/// next leader must then repeat the job.
/// </remarks>
internal sealed class RunOnceCheck(Testbed testbed)
{
    private static readonly string Key = JobState.KeyPrefix + new OnceJob().Name;

    private IReadOnlyList<string>? _termsWhenDone;

    /// <summary>Returns a description of the problem, or null if there is none.</summary>
    /// <param name="wiped">Whether the store has lost data since the last check, so the job may have run again.</param>
    public async Task<string?> FindProblemAsync(bool wiped = false)
    {
        try
        {
            await using var store = await testbed.OpenStoreAsync();
            if ((wiped || _termsWhenDone is null) && !await IsRecordedAsDoneAsync(store))
                return "the run-once job is not recorded as done";
            var terms = await store.ReadLogAsync(Testbed.Election, OnceJob.Log, CancellationToken.None);
            if (!wiped && (terms.Count == 0 || terms.Distinct().Count() < terms.Count))
                return $"the run-once job took effect in the terms [{string.Join(' ', terms)}]";
            if (wiped || _termsWhenDone is null)
                _termsWhenDone = terms;
            return terms.SequenceEqual(_termsWhenDone)
                ? null
                : $"the run-once job was done after the terms [{string.Join(' ', _termsWhenDone)}], but took effect " +
                    $"in [{string.Join(' ', terms)}]";
        }
        catch (StoreUnavailableException exception)
        {
            // The test's own client has not reconnected yet.
            return exception.Message;
        }
    }

    private static async Task<bool> IsRecordedAsDoneAsync(IElectionStore store) =>
        (await store.ReadAsync(Testbed.Election, Key, CancellationToken.None)).TryGetValue(Key, out var record) &&
        JobState.FromJson(record)?.DoneVersion is not null;
}
