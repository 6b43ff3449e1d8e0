using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>Writes the state of one job to the ledger during one term.</summary>
internal sealed class JobNotes(string job, Leadership held, ILedger ledger, TimeProvider clock, TimeSpan retryPeriod, ILogger logger)
{
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(1);

    private long _nextProgress;

    /// <summary>
    /// Writes a start or progress update without retrying, because the run matters more than its status.
    /// </summary>
    public async Task TryWriteAsync(JobState state)
    {
        if (await WriteAsync(JobState.KeyPrefix + job, state.ToJson()) is { } trouble)
            ElectionLog.JobStateNotWritten(logger, job, held.Term.Election, trouble);
    }

    public async Task ReportAsync(JobState running, double progress)
    {
        if (clock.GetTimestamp() < Interlocked.Read(ref _nextProgress))
            return;
        Interlocked.Exchange(ref _nextProgress, clock.After(ProgressPeriod));
        await TryWriteAsync(running with { Progress = progress });
    }

    /// <summary>
    /// Writes the result of a run, retrying for as long as the term lasts. Retries stop when the next run is due,
    /// because that run's result includes this one.
    /// </summary>
    /// <param name="state">The state after the run.</param>
    /// <param name="runs">The most recent runs, including this one.</param>
    /// <param name="versions">The versions that succeeded, if they have to be recorded; otherwise, null.</param>
    /// <param name="nextAt">The timestamp at which the next run is due.</param>
    /// <param name="stopping">Canceled if there will be no next run.</param>
    public async Task WriteResultAsync(JobState state, IReadOnlyList<PastRun> runs, IReadOnlyList<string>? versions, long nextAt, CancellationToken stopping)
    {
        (string Key, string Value)[] left =
        [
            (JobState.KeyPrefix + job, state.ToJson()),
            (JobState.KeyPrefix + job + PastRun.KeySuffix, PastRun.ToJson(runs)),
        ];
        if (versions is not null)
            left = [.. left, (JobState.KeyPrefix + job + JobRecord.VersionsSuffix, JobRecord.ToJson(versions))];
        var isTold = false;
        while (true)
        {
            // Write concurrently, because some stores batch concurrent writes.
            var troubles = await Task.WhenAll(left.Select(l => WriteAsync(l.Key, l.Value)));
            if (troubles.OfType<Exception>().FirstOrDefault() is not { } trouble)
                return;
            left = [.. left.Where((_, i) => troubles[i] is not null)];
            if (!isTold)
                ElectionLog.JobStateNotWritten(logger, job, held.Term.Election, trouble);
            isTold = true;
            if (trouble is StaleTermException or ArgumentException || !held.IsTrusted || (!stopping.IsCancellationRequested && clock.GetTimestamp() >= nextAt))
                return;
            await PauseAsync(nextAt);
        }
    }

    /// <summary>Returns the exception, or null if the write succeeded.</summary>
    private async Task<Exception?> WriteAsync(string key, string value)
    {
        try
        {
            await ledger.WriteAsync(held.Term, key, value, held.Lost);
            return null;
        }
        catch (Exception exception)
        {
            if (exception is StaleTermException)
                ElectionTelemetry.StaleWriteRefused(held.Term, "ledger");
            return exception;
        }
    }

    private async Task PauseAsync(long nextAt)
    {
        var left = clock.Until(nextAt);
        try
        {
            await Task.Delay((left > TimeSpan.Zero && left < retryPeriod ? left : retryPeriod).ForTimer(), clock, held.Lost);
        }
        catch (OperationCanceledException)
        {
            // The term has ended, which the next attempt detects.
        }
    }
}
