using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection;

/// <summary>
/// This node's participation in one election. A candidate campaigns for the lease, leads until it resigns or loses the
/// lease, and then campaigns again. It also tracks the leader and the members. All members are thread-safe.
/// </summary>
/// <remarks>
/// A leader trusts its term for the lease duration minus <see cref="ElectionOptions.Margin"/>, counted from when it
/// sent the last request that the store confirmed. It therefore steps down before another node can be elected, however
/// late a request or a response is.
/// </remarks>
public sealed class Candidate : ILeaderElection, IAsyncDisposable
{
    /// <summary>Creates a candidate. It does not campaign until it is started.</summary>
    /// <param name="election">The election's name: 1–128 characters of <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="store">The store that holds the election. The candidate does not dispose it.</param>
    /// <param name="options">
    /// The election options. Callbacks and leader work are read when the candidate starts, and all other options
    /// immediately.
    /// </param>
    /// <param name="logger">The logger. By default, nothing is logged.</param>
    /// <exception cref="ArgumentException">One or more options are invalid. The message lists them all.</exception>
    public Candidate(string election, IElectionStore store, ElectionOptions options, ILogger? logger = null)
        : this(election, store, options, logger, ElectionRuntime.Default)
    {
    }

    internal Candidate(
        string election,
        IElectionStore store,
        ElectionOptions options,
        ILogger? logger,
        ElectionRuntime runtime,
        CandidatePurpose purpose = CandidatePurpose.Application)
    {
        Work = new WorkloadController(this);
        Core = new CandidateCore(election, store, options, logger, runtime, purpose) { Workload = Work };
    }

    /// <inheritdoc/>
    public string Election => Context.Election;

    /// <inheritdoc/>
    public CandidateId Id => Core.Id;

    /// <inheritdoc/>
    public bool IsLeader => Core.IsLeader;

    /// <inheritdoc/>
    public Leadership? Leadership => Core.Leadership;

    /// <inheritdoc/>
    public Role Role => Loop.Role;

    /// <inheritdoc/>
    public Leader? Leader => Core.Leader;

    /// <inheritdoc/>
    public IReadOnlyList<Member> Members => Loop.Heartbeat.Members;

    /// <inheritdoc/>
    public IReadOnlyList<Member> LiveMembers
    {
        get
        {
            var (recent, role) = (Loop.Heartbeat.Recent, Role);
            if (role == Role.Stopped || recent.Any(m => m.Id == Id))
                return recent;
            // The address is omitted, because the application's address function may throw.
            return [new Member(Election, Id, role, Priority, null, Loop.Observer.HighestTerm), .. recent];
        }
    }

    /// <inheritdoc/>
    public int Priority { get => Context.Node.State.Priority; set => Lifetime.SetPriority(value); }

    /// <inheritdoc/>
    public bool Standby
    {
        get => Context.Node.IsStandby;
        set
        {
            if (value && !Standby)
                Work.ThrowIfStandbyEndsProcess();

            SetStandby(value);
        }
    }

    /// <inheritdoc/>
    public string? StoreError => Context.Health.Error;

    /// <summary>
    /// The time since the candidate's background loops last made progress. Far more than one lease duration means
    /// that they hang. Zero if the candidate is not running.
    /// </summary>
    internal TimeSpan TimeSinceLastLoop => Loop.IsRunning
        ? Context.Clock.GetElapsedTime(
            Math.Min(Context.Node.LeaderLoop?.LastIterationAt ?? long.MaxValue, Loop.Heartbeat.LastIterationAt))
        : TimeSpan.Zero;

    /// <summary>The lease duration in use.</summary>
    public TimeSpan LeaseDuration => Context.Times.LeaseDuration;

    /// <summary>How long a member may go without a heartbeat before the leader removes it from the list.</summary>
    public TimeSpan NodeTimeout => Context.Times.NodeTimeout;

    /// <summary>The store that holds the election.</summary>
    public IElectionStore Store => Context.Store;

    /// <summary>
    /// The in-process channel on which this node announces its leadership. Candidates of one process can share it
    /// through <see cref="ElectionOptions.Announcements"/>.
    /// </summary>
    public Announcements Announcements => Core.Events.Announcements;

    internal CandidateCore Core { get; }

    internal ElectionContext Context => Core.Context;

    internal CandidateLoop Loop => Core.Loop;

    internal NodeLifetime Lifetime => Core.Lifetime;

    internal WorkloadController Work { get; }

    internal ElectionTelemetry Telemetry => Context.Telemetry;

    /// <summary>
    /// Starts observing the election, sending heartbeats and, unless this node is an observer, campaigning. Does not
    /// wait for the store.
    /// </summary>
    /// <exception cref="InvalidOperationException">The candidate was already started or stopped.</exception>
    public Task StartAsync() => StartAsync(CancellationToken.None);

    /// <inheritdoc cref="StartAsync()"/>
    /// <param name="cancellationToken">If the token is already canceled, the candidate does not start.</param>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled(cancellationToken);
        if (Lifetime.TryStart())
            return Task.CompletedTask;

        throw new InvalidOperationException(
            $"The candidate {Id} of election '{Election}' was already started or stopped. Create a new candidate.");
    }

    /// <inheritdoc/>
    public Task<Leadership> CampaignAsync(CancellationToken cancellationToken = default) =>
        Work.CampaignAsync(cancellationToken);

    /// <inheritdoc cref="ResignAsync(CancellationToken)"/>
    public Task<bool> ResignAsync()
    {
        if (Leadership is { } held)
            Work.Workload.Partitions?.OnResigning(held);

        return Loop.ResignAsync(LossReason.Resigned);
    }

    /// <inheritdoc/>
    public Task<bool> ResignAsync(CancellationToken cancellationToken) => ResignAsync().WaitAsync(cancellationToken);

    /// <inheritdoc/>
    public ElectionSnapshot Snapshot() => Core.Snapshot();

    /// <summary>
    /// Subscribes to every change that happens after this call, in order, until the candidate stops or the subscription
    /// is disposed. <see cref="Subscription{T}.Lost"/> counts the changes that a slow reader missed.
    /// </summary>
    internal Subscription<ElectionChange> Subscribe() => Core.Events.Subscribe();

    /// <inheritdoc/>
    public IAsyncEnumerable<ElectionChange> ObserveAsync(CancellationToken cancellationToken = default) =>
        CallerContext.Leave(Core.Events.ReadChangesAsync(cancellationToken));

    /// <summary>
    /// Starts a job on this node regardless of its schedule, and returns without waiting for it. If the job is running,
    /// it runs again afterwards. Unlike <see cref="RunJobAsync"/>, the request is not stored.
    /// </summary>
    /// <param name="job">The job's name.</param>
    /// <returns>
    /// False if this node does not lead or is resigning, or if the job is unknown, disabled or a paused service.
    /// </returns>
    internal bool TryRunJob(string job) => Work.TryRun(job);

    /// <inheritdoc/>
    public Task WaitForJobAsync(string job, CancellationToken cancellationToken = default) =>
        Work.WaitAsync(job, cancellationToken);

    /// <inheritdoc/>
    public Task EnsureMigratedAsync(string key, CancellationToken cancellationToken = default) =>
        Work.EnsureMigratedAsync(key, cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<JobState>> GetJobsAsync(CancellationToken cancellationToken = default) =>
        Work.Operator.Jobs.GetJobsAsync(cancellationToken);

    /// <inheritdoc/>
    public Task PauseJobAsync(string job, CancellationToken cancellationToken = default) =>
        Work.Operator.SetPausedAsync(job, isPaused: true, cancellationToken);

    /// <inheritdoc/>
    public Task ResumeJobAsync(string job, CancellationToken cancellationToken = default) =>
        Work.Operator.SetPausedAsync(job, isPaused: false, cancellationToken);

    /// <inheritdoc/>
    public Task RunJobAsync(string job, CancellationToken cancellationToken = default) =>
        Work.RequestRunAsync(job, cancellationToken);

    /// <inheritdoc/>
    public Task RunPartitionAsync(string job, string key, CancellationToken cancellationToken = default) =>
        Work.RequestPartitionRunAsync(job, key, cancellationToken);

    /// <inheritdoc/>
    public Task<bool> CancelJobAsync(string job, CancellationToken cancellationToken = default) =>
        Work.Operator.CancelAsync(job, cancellationToken);

    /// <inheritdoc/>
    public Task<bool> RetryJobAsync(
        string job, DateTimeOffset scheduledTime, CancellationToken cancellationToken = default) =>
        Work.Operator.RetryAsync(job, scheduledTime, cancellationToken);

    /// <inheritdoc/>
    public Task RunOccurrenceAsync(
        string job, DateTimeOffset scheduledTime, string? key = null, CancellationToken cancellationToken = default) =>
        Work.Operator.BackfillAsync(job, scheduledTime, key, cancellationToken);

    /// <inheritdoc/>
    public Task<RunSelection> RunAllPartitionsAsync(
        string job, DateTimeOffset? scheduledTime = null, CancellationToken cancellationToken = default) =>
        scheduledTime is { } time
            ? Work.Operator.BackfillAsync(job, time, key: null, cancellationToken)
            : Work.RequestRunAsync(job, cancellationToken);

    /// <inheritdoc/>
    public Task<bool> DismissOccurrenceAsync(
        string job, DateTimeOffset scheduledTime, string? key = null, CancellationToken cancellationToken = default) =>
        Work.Operator.DismissAsync(job, scheduledTime, key, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<UnfinishedOccurrence> GetUnfinishedRunsAsync(
        string job, RunFilter? filter = null, CancellationToken cancellationToken = default) =>
        Work.Operator.ListUnfinishedAsync(job, filter ?? RunFilter.All, cancellationToken);

    /// <inheritdoc/>
    public Task<long> RetryUnfinishedRunsAsync(
        string job, RunFilter filter, CancellationToken cancellationToken = default) =>
        Work.Operator.RetryRangeAsync(job, filter, cancellationToken);

    /// <inheritdoc/>
    public Task<long> DismissUnfinishedRunsAsync(
        string job, RunFilter filter, CancellationToken cancellationToken = default) =>
        Work.Operator.DismissRangeAsync(job, filter, cancellationToken);

    /// <inheritdoc/>
    public Task<PartitionMap> GetPartitionsAsync(string service, CancellationToken cancellationToken = default) =>
        PartitionClient.GetMapAsync(Work.Prepare().Partitions, Context, service, cancellationToken);

    /// <summary>
    /// Resigns if this node leads, waits for its work to end, leaves the member list and stops for good. Work that
    /// ignores its cancellation token is awaited for the host's shutdown timeout, or 30 s without a host.
    /// </summary>
    /// <remarks>Called from the candidate's own work, it only begins the stop.</remarks>
    public Task StopAsync() => Lifetime.StopAsync();

    /// <inheritdoc cref="StopAsync()"/>
    /// <param name="cancellationToken">Cancels the wait. The candidate keeps stopping.</param>
    public Task StopAsync(CancellationToken cancellationToken) => StopAsync().WaitAsync(cancellationToken);

    /// <summary>Stops the candidate; see <see cref="StopAsync()"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        await Lifetime.DisposeAsync();
    }

    /// <summary>Enters or leaves standby, even if that ends the process.</summary>
    internal void SetStandby(bool isStandby)
    {
        if (!Lifetime.TrySetStandby(isStandby))
            return;

        Work.OnPassiveChanged();
        if (Loop.IsRunning)
            Loop.LogStandby(isStandby);
    }

    /// <inheritdoc cref="CandidateLoop.AddWork"/>
    internal void AddWork(Func<Leadership, Task> work) => Loop.AddWork(work);

    /// <inheritdoc cref="CandidateCore.UntilLeadingAsync"/>
    internal Task<Leadership> UntilLeadingAsync(CancellationToken cancellationToken = default) =>
        Core.UntilLeadingAsync(cancellationToken);
}
