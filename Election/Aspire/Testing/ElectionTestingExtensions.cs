using AspireElection.Hosting;
using AspireElection.Resources;

namespace Aspire.Hosting;

/// <summary>Lets a test of the whole topology control the elections of <c>WithElection</c>.</summary>
public static class ElectionTestingExtensions
{
    private const string ForTests = "For tests with Aspire.Hosting.Testing, which are written in .NET.";

    /// <summary>Waits until a replica leads, and returns its resource name, such as <c>worker-2</c>.</summary>
    /// <param name="application">The application, which has been started.</param>
    /// <param name="election">The name of the election or, if several have that name, of its project.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The application has no such election.</exception>
    /// <exception cref="TimeoutException">No replica leads within five minutes.</exception>
    [AspireExportIgnore(Reason = ForTests)]
    public static async Task<string> WaitForLeaderAsync(
        this DistributedApplication application, string election, CancellationToken cancellationToken = default) =>
        (await ElectionDriver.Of(application, election).WaitForLeaderAsync(afterTerm: 0, cancellationToken)).Name;

    /// <summary>
    /// Waits for a leader and a follower, makes the leader resign, and returns the resource name of its successor. If a
    /// follower has only just started, the leader may be elected again. It then resigns again, five times in all at
    /// most, and is returned if it still leads. The only candidate succeeds itself after one resignation.
    /// </summary>
    /// <param name="application">The application, which has been started.</param>
    /// <param name="election">The name of the election or, if several have that name, of its project.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The application has no such election.</exception>
    /// <exception cref="TimeoutException">No replica leads or takes over within five minutes.</exception>
    /// <exception cref="InvalidOperationException">The leader lost its lease first, or did not respond.</exception>
    [AspireExportIgnore(Reason = ForTests)]
    public static Task<string> ResignLeaderAsync(
        this DistributedApplication application, string election, CancellationToken cancellationToken = default) =>
        ElectionDriver.Of(application, election).ReplaceLeaderAsync(AppHostProtocol.Resign, cancellationToken);

    /// <summary>
    /// Waits for a leader and a follower, causes a failover, and returns the resource name of the successor. The leader
    /// stops renewing, so the call takes about one lease duration. Its process keeps running, and campaigns again after
    /// one and a half lease durations. The only candidate then succeeds itself.
    /// </summary>
    /// <param name="application">The application, which has been started.</param>
    /// <param name="election">The name of the election or, if several have that name, of its project.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The application has no such election.</exception>
    /// <exception cref="TimeoutException">No replica leads or takes over within five minutes.</exception>
    /// <exception cref="InvalidOperationException">The leader lost its lease first, or did not respond.</exception>
    [AspireExportIgnore(Reason = ForTests)]
    public static Task<string> FailLeaderAsync(
        this DistributedApplication application, string election, CancellationToken cancellationToken = default) =>
        ElectionDriver.Of(application, election).ReplaceLeaderAsync(AppHostProtocol.PauseRenewals, cancellationToken);

    /// <summary>
    /// Requests a run of a job, waits until its first attempt has ended, in each partition, and returns the outcome.
    /// It does not throw if the job fails.
    /// </summary>
    /// <param name="application">The application, which has been started.</param>
    /// <param name="election">The name of the election or, if several have that name, of its project.</param>
    /// <param name="job">The name of the job.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The application has no such election or job.</exception>
    /// <exception cref="TimeoutException">The run has not ended within five minutes.</exception>
    /// <exception cref="InvalidOperationException">The job is disabled, or the store is unavailable.</exception>
    [AspireExportIgnore(Reason = ForTests)]
    public static Task<JobRunResult> RunJobAsync(
        this DistributedApplication application,
        string election,
        string job,
        CancellationToken cancellationToken = default) =>
        ElectionDriver.Of(application, election).RunJobAsync(job, cancellationToken);
}
