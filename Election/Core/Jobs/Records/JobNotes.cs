using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>What the leader of one term writes down of one job.</summary>
internal sealed class JobNotes(string job, Leadership held, ILedger ledger, TimeProvider clock, TimeSpan retryPeriod, ILogger logger)
{
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(1);

    private long _nextProgress;

    /// <summary>That a run begins, and how far it is, is tried once: the run itself counts more than what is told of it.</summary>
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
    /// What came of a run: tried again until it is written, as long as the term lasts. A next run does not wait for it, because
    /// what that leaves behind has all of it.
    /// </summary>
    /// <param name="state">The state that the run left.</param>
    /// <param name="runs">The last runs, this one included.</param>
    /// <param name="versions">The versions that succeeded, if they have to be recorded; otherwise null.</param>
    /// <param name="nextAt">When the next run is due, as a timestamp.</param>
    /// <param name="stopping">Whether there will be none.</param>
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
            // At one time: some stores write down together what comes together.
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

    /// <summary>Null when it was written.</summary>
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
            // The term is over: the next try says so.
        }
    }
}
