using AspireElection.Jobs;

namespace AspireElection;

/// <content>What a user asks of its jobs.</content>
public sealed partial class Candidate
{
    /// <summary>
    /// Has a job of this election run now, whatever its schedule says; one that runs already is run once more after that. It returns at once.
    /// </summary>
    /// <param name="job">The job's name.</param>
    /// <returns>False when this node does not lead or is resigning, or has no such job.</returns>
    public bool TryRunJob(string job) => IsLeader && Jobs?.TryRun(job) == true;

    /// <summary>
    /// Waits until a job has succeeded, on whichever node: one that runs once, for the version that this program has; any other, in its
    /// last run. Starts the candidate where it is not started, so that a host can wait for its migrations before it serves.
    /// </summary>
    /// <remarks>
    /// In a rolling update the leader may be of the version before, which does not know what this one waits for. Then this node stands as the
    /// best candidate until the job has run, and the leader makes way for it.
    /// </remarks>
    /// <param name="job">The job's name.</param>
    /// <param name="cancellationToken">Ends the waiting. A job that fails is tried again, and waited for.</param>
    /// <exception cref="ArgumentException">This node has no such job.</exception>
    /// <exception cref="InvalidOperationException">The job was skipped; the message says why.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the candidate is stopped.</exception>
    public async Task WaitForJobAsync(string job, CancellationToken cancellationToken = default)
    {
        var known = Jobs?.RunOf(job)?.Job ?? throw new ArgumentException($"Election '{Election}' has no job '{job}' on this node", nameof(job));
        StartIfNew();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _leaving.Token);
        var given = Priority;
        try
        {
            for (var left = Patience; ; left--)
            {
                var (succeeded, isRunning) = await LookAtAsync(known, end.Token);
                if (succeeded)
                    return;
                if (isRunning)
                    left = Patience;
                else if (left == 0 && known.Schedule.Version is not null)
                    Priority = int.MaxValue;
                await Task.Delay(Times.RetryPeriod < JobPeriod ? Times.RetryPeriod : JobPeriod, Clock, end.Token);
            }
        }
        finally
        {
            Priority = given;
        }
    }

    private static readonly TimeSpan JobPeriod = TimeSpan.FromMilliseconds(250);

    /// <summary>So many looks at a job that does not run: a leader that knows it would have begun.</summary>
    private const int Patience = 8;

    private async Task<(bool Succeeded, bool IsRunning)> LookAtAsync(ILeaderJob job, CancellationToken cancellationToken)
    {
        try
        {
            var key = JobState.KeyPrefix + job.Name;
            var written = await Store.ReadAsync(Election, key, cancellationToken);
            if (!written.TryGetValue(key, out var text) || JobState.FromJson(text) is not { } state)
                return (false, false);
            if (state.State.StartsWith(JobRun.Skipped, StringComparison.Ordinal))
                throw new InvalidOperationException($"The job '{job.Name}' of election '{Election}' was {state.State}");
            var runs = PastRun.FromJson(written.GetValueOrDefault(key + PastRun.KeySuffix));
            var succeeded = job.Schedule.Version is { } version
                ? state.DoneVersion == version || state.HidesSuccess(version, runs)
                : runs is [.., { Outcome: JobRun.Done }];
            return (succeeded, state.State == "running");
        }
        catch (StoreUnavailableException)
        {
            // The election itself tells that its store is away.
            return (false, false);
        }
    }
}
