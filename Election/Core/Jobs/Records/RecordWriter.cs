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
    WorkTerm term,
    IReadOnlyDictionary<string, string>? stored,
    Lock gate,
    Func<IEnumerable<RecordEntry>> getEntries)
{
    // The value is null after a write whose outcome is unknown.
    private readonly Dictionary<string, string?> _sent = [];

    private Leadership Leadership => term.Leadership;

    public async Task TryWriteAsync()
    {
        if (await WriteChangesAsync() is { } error)
            LogFailure(error);
    }

    /// <summary>Writes what has changed, and retries for as long as the term lasts.</summary>
    /// <param name="nextRunAt">The timestamp of the next run, which ends the retries because it writes again.</param>
    public async Task WriteAsync(long nextRunAt)
    {
        for (var isLogged = false; await WriteChangesAsync() is { } error; isLogged = true)
        {
            if (!isLogged)
                LogFailure(error);
            var runsAgain = nextRunAt != long.MaxValue && !term.Stopping.IsCancellationRequested;
            var remaining = runsAgain ? term.Clock.Until(nextRunAt) : TimeSpan.MaxValue;
            if (error is StaleTermException or ArgumentException || !Leadership.IsTrusted || remaining == TimeSpan.Zero)
                return;
            var period = term.Election.Times.RetryPeriod / 2;
            await term.Election.Clock.PauseAsync((remaining < period ? remaining : period).ForTimer(), Leadership.Lost);
        }
    }

    /// <summary>Returns an exception, or null if all writes succeeded.</summary>
    private async Task<Exception?> WriteChangesAsync()
    {
        List<Task<Exception?>> writes = [];
        // The writes start under the lock, so that they apply in the order of the changes. Some stores batch them.
        lock (gate)
        {
            foreach (var (suffix, value, isFrequent) in getEntries())
            {
                var key = JobState.KeyPrefix + job + suffix;
                if (value == _sent.GetValueOrDefault(key, stored?.GetValueOrDefault(key)))
                    continue;
                _sent[key] = value;
                writes.Add(WriteEntryAsync(key, value, isFrequent));
            }
        }

        return (await Task.WhenAll(writes)).OfType<Exception>().FirstOrDefault();
    }

    private async Task<Exception?> WriteEntryAsync(string key, string value, bool isFrequent)
    {
        try
        {
            var ledger = term.Context.Ledger;
            var write = (isFrequent ? StoreCapabilities.Of(ledger).WriteSeparatelyAsync : null) ?? ledger.WriteAsync;
            await write(Leadership.Term, key, value, Leadership.Lost);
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

    /// <summary>The stack trace is omitted if the end of the term canceled the write.</summary>
    private void LogFailure(Exception error) => ElectionLog.JobStateNotWritten(
        term.Logger,
        job,
        Leadership.Term.Election,
        error is OperationCanceledException && !Leadership.IsTrusted ? null : error);
}

/// <summary>One ledger entry of a job.</summary>
/// <param name="Suffix">What follows the job's name in the key.</param>
/// <param name="Value">The value.</param>
/// <param name="IsFrequent">See <see cref="StoreCapabilities.WriteSeparatelyAsync"/>.</param>
internal readonly record struct RecordEntry(string Suffix, string Value, bool IsFrequent = false);
