using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Writes the ledger entries of one job that have changed, during one term.</summary>
/// <param name="job">The job's name.</param>
/// <param name="term">The current term.</param>
/// <param name="stored">The entries that the term found, or null.</param>
/// <param name="gate">The lock under which the entries change.</param>
/// <param name="getEntries">Returns the current entries, by the suffix of their key.</param>
internal sealed class RecordWriter(
    string job,
    TermContext term,
    IReadOnlyDictionary<string, string>? stored,
    Lock gate,
    Func<IEnumerable<RecordEntry>> getEntries)
{
    /// <summary>By this many failed writes in a row, the candidate has noticed an outage of the whole store.</summary>
    private const int FailuresBeforeWarning = 4;

    // The value is null after a write whose outcome is unknown.
    private readonly Dictionary<string, string?> _sent = [];
    private int _failures;

    /// <summary>Why the record cannot be written, or null. A short outage of the store does not count.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether the store has acknowledged the last write.</summary>
    public bool IsWritten => _failures == 0;

    private Leadership Leadership => term.Leadership;

    /// <summary>Writes what has changed, without retrying, and returns whether that has succeeded.</summary>
    public async Task<bool> TryWriteAsync()
    {
        var error = await WriteOrMakeRoomAsync();
        if (error is not null)
            OnFailed(error);

        return error is null;
    }

    /// <summary>Writes what has changed, and retries for as long as the term lasts.</summary>
    /// <param name="nextRunAt">The timestamp of the next run, which ends the retries because it writes again.</param>
    public async Task WriteAsync(long nextRunAt)
    {
        while (await WriteOrMakeRoomAsync() is { } error)
        {
            OnFailed(error);
            var runsAgain = nextRunAt != long.MaxValue && !term.Stopping.IsCancellationRequested;
            var remaining = runsAgain ? term.Clock.Until(nextRunAt) : TimeSpan.MaxValue;
            var isRetryFutile =
                error is StaleTermException || LedgerDetails.IsLedgerFull(error) || !Leadership.IsTrusted;
            var isNextRunDue = remaining == TimeSpan.Zero;
            if (isRetryFutile || isNextRunDue)
                return;

            var period = term.Election.Times.RetryPeriod / 2;
            var pause = remaining < period ? remaining : period;
            await term.Election.Clock.PauseAsync(pause.ForTimer(), Leadership.Ended);
        }
    }

    /// <summary>Writes what has changed, once. Returns an exception, or null if all writes succeeded.</summary>
    /// <param name="suffix">Selects one entry, or all if it is null.</param>
    public async Task<Exception?> WriteChangesAsync(string? suffix = null)
    {
        List<Task<Exception?>> writes = [];
        // The writes start under the lock, so that they apply in the order of the changes. Some stores batch them.
        lock (gate)
        {
            foreach (var entry in getEntries().Where(entry => suffix is null || entry.Suffix == suffix))
            {
                var key = JobState.KeyPrefix + job + entry.Suffix;
                if (entry.Value == _sent.GetValueOrDefault(key, stored?.GetValueOrDefault(key)))
                    continue;

                _sent[key] = entry.Value;
                writes.Add(WriteEntryAsync(key, entry));
            }
        }

        var error = (await Task.WhenAll(writes)).OfType<Exception>().FirstOrDefault();
        _failures = error is null ? 0 : _failures + 1;
        return error;
    }

    private async Task<Exception?> WriteOrMakeRoomAsync()
    {
        var error = await WriteChangesAsync();
        foreach (var detail in Enum.GetValues<LedgerDetail>())
        {
            if (LedgerDetails.IsLedgerFull(error) && await term.Details.DropAsync(detail))
                error = await WriteChangesAsync();
        }

        if (error is null)
            Error = null;

        return error;
    }

    private async Task<Exception?> WriteEntryAsync(string key, RecordEntry entry)
    {
        try
        {
            var ledger = term.Context.Ledger;
            var store = StoreCapabilities.Of(ledger);
            var writeSeparately = entry.IsFrequent ? store.WriteSeparatelyAsync : null;
            var write = term.Partition is null ? writeSeparately : store.WriteGroupedAsync;
            using var call = Leadership.Isolate(Leadership.Ended);
            await (write ?? ledger.WriteAsync)(Leadership.Term, key, entry.Value, call.Token);
            return null;
        }
        catch (Exception exception)
        {
            lock (gate)
                _sent[key] = null;
            if (exception is StaleTermException)
                ElectionTelemetry.StaleWriteRefused(Leadership.Term, "ledger");
            return exception;
        }
    }

    /// <summary>The candidate reports an outage and the end of a term once, instead of each job.</summary>
    private void OnFailed(Exception error)
    {
        var mayBeOutage = error is StoreUnavailableException { IsLedgerFull: false };
        var isSpecific = !mayBeOutage || (_failures >= FailuresBeforeWarning && term.Context.Main.Health.Error is null);
        if (!isSpecific || !Leadership.IsTrusted)
            return;

        var isFirst = Error is null;
        Error = ErrorText.Of(error);
        if (isFirst)
            ElectionLog.JobStateNotWritten(term.Logger, job, Leadership.Term.Election, error);
    }
}

/// <summary>One ledger entry of a job.</summary>
/// <param name="Suffix">What follows the job's name in the key.</param>
/// <param name="Value">The value.</param>
/// <param name="IsFrequent">See <see cref="StoreCapabilities.WriteSeparatelyAsync"/>.</param>
internal readonly record struct RecordEntry(string Suffix, string Value, bool IsFrequent = false);
