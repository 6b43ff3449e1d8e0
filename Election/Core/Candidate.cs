using System.ComponentModel;
using AspireElection.Jobs;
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
public sealed class Candidate : IAsyncDisposable
{
    private readonly ElectionEventPublisher _events;
    private readonly CandidateLifetime _lifetime;
    private readonly CandidateStatus _status;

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
#pragma warning disable RS0030 // This is the only place that uses ambient randomness; everything else receives it.
        : this(election, store, options, logger, BootClock.Instance, ElectionThreads.Default, Random.Shared)
#pragma warning restore RS0030
    {
    }

    internal Candidate(
        string election,
        IElectionStore store,
        ElectionOptions options,
        ILogger? logger,
        TimeProvider clock,
        ElectionThreads threads,
        Random random,
        CandidatePurpose purpose = CandidatePurpose.Application)
    {
        ThrowIfInvalid(election, options);
        var times = ElectionDurations.From(options);
        var mode = FailoverMode.Of(options, store, threads, purpose);
        var id = CandidateId.Create(options.NodeId, options.InstanceId, random, mode.LivenessSocketName);
        var isMuted = purpose != CandidatePurpose.Application;
        var telemetry = new ElectionTelemetry(this, store.Kind, options.ElectionAttributes, isMuted);
        var node = new LocalNode(id, options, purpose);
        Context = new(election, store, times, clock, threads, random, NonThrowingLogger.Wrap(logger), telemetry, node);

        _events = new ElectionEventPublisher(Context, options.Announcements);
        Loop = new CandidateLoop(Context, _events, mode);
        JobClient = new JobClient(this);
        _lifetime = new CandidateLifetime(Context, Loop, _events, JobClient, options);
        _status = new CandidateStatus(Context, Loop);
    }

    /// <summary>The election's name.</summary>
    public string Election => Context.Election;

    /// <summary>The node id and the incarnation of this candidate.</summary>
    public CandidateId Id => Context.Node.Id;

    /// <summary>
    /// Whether this node leads at this instant. Each call reads the clock, and neither allocates nor locks.
    /// Long-running work should use the cancellation tokens of <see cref="Leadership"/> instead.
    /// </summary>
    public bool IsLeader => Context.Node.Leadership is not null;

    /// <summary>This node's current leadership, or null if it does not lead.</summary>
    public Leadership? Leadership => Context.Node.Leadership;

    /// <summary>This node's current role in the election.</summary>
    public Role Role => Loop.Role;

    /// <summary>The current leader as last observed by this node, or null if it knows of none.</summary>
    public Leader? Leader => _status.Leader;

    /// <summary>
    /// All members as of the last successful heartbeat, including unresponsive ones that have not been removed yet.
    /// Empty until the first heartbeat succeeds.
    /// </summary>
    public IReadOnlyList<Member> Members => Loop.Heartbeat.Members;

    /// <summary>
    /// The members that joined or sent a heartbeat within the last two heartbeat periods. The period is the lease
    /// duration or a third of <see cref="NodeTimeout"/>, whichever is shorter. This node is included while it runs.
    /// </summary>
    public IReadOnlyList<Member> LiveMembers => _status.LiveMembers;

    /// <summary>
    /// This node's priority; higher is preferred. Setting a different value restarts the campaign with it.
    /// </summary>
    public int Priority { get => Context.Node.Priority; set => Loop.SetPriority(value); }

    /// <summary>A one-line description of the store's current error, or null while the store is available.</summary>
    public string? StoreError => Context.Health.Error;

    /// <summary>The previous name of <see cref="StoreError"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? StoreTrouble => StoreError;

    /// <summary>How long the store has been unavailable, or zero while it is available.</summary>
    public TimeSpan StoreOutage => _status.StoreOutage;

    /// <summary>
    /// The time since the candidate's background loops last made progress. Far more than one lease duration means
    /// that they hang. Zero if the candidate is not running.
    /// </summary>
    public TimeSpan TimeSinceLastLoop => _status.TimeSinceLastIteration;

    /// <summary>The previous name of <see cref="TimeSinceLastLoop"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan LoopSilence => TimeSinceLastLoop;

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
    public Announcements Announcements => _events.Announcements;

    internal ElectionContext Context { get; }

    internal CandidateLoop Loop { get; }

    internal CandidateLifetime Lifetime => _lifetime;

    internal JobClient JobClient { get; }

    internal ElectionTelemetry Telemetry => Context.Telemetry;

    /// <summary>
    /// Starts observing the election, sending heartbeats and, unless this node is an observer, campaigning. Does not
    /// wait for the store.
    /// </summary>
    /// <exception cref="InvalidOperationException">The candidate was already started or stopped.</exception>
    public Task StartAsync() => _lifetime.StartAsync(CancellationToken.None);

    /// <inheritdoc cref="StartAsync()"/>
    /// <param name="cancellationToken">If the token is already canceled, the candidate does not start.</param>
    public Task StartAsync(CancellationToken cancellationToken) => _lifetime.StartAsync(cancellationToken);

    /// <summary>
    /// Waits until this node leads, and returns the leadership. Dispose it to resign. Starts the candidate if needed.
    /// </summary>
    /// <remarks>
    /// When this node resigns or stops, <see cref="Leadership.Resigning"/> is canceled. The handover then waits until
    /// the caller disposes the leadership, for at most <see cref="ElectionOptions.DrainLimit"/>.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the wait. The candidate keeps campaigning.</param>
    /// <exception cref="InvalidOperationException">This node is an observer, which never leads.</exception>
    /// <exception cref="OperationCanceledException">The token was canceled, or the candidate was stopped.</exception>
    public Task<Leadership> CampaignAsync(CancellationToken cancellationToken = default) =>
        JobClient.CampaignAsync(cancellationToken);

    /// <summary>
    /// Hands the leadership over to another node. Leader work is signaled to stop and may drain for
    /// <see cref="ElectionOptions.DrainLimit"/> while the lease is still renewed; then the lease is released. Unless it
    /// is the only candidate, this node does not campaign for one lease duration.
    /// </summary>
    /// <returns>
    /// True if this call ended the term. False if this node does not lead, or if the term ended first for another
    /// reason: it expired, was lost or was preempted, or the candidate was stopped.
    /// </returns>
    public Task<bool> ResignAsync() => Loop.ResignAsync(LossReason.Resigned);

    /// <inheritdoc cref="ResignAsync()"/>
    /// <param name="cancellationToken">Cancels the wait. The handover continues.</param>
    public Task<bool> ResignAsync(CancellationToken cancellationToken) => ResignAsync().WaitAsync(cancellationToken);

    /// <summary>Returns this node's current view of the election, without querying the store.</summary>
    public ElectionSnapshot Snapshot() => _status.Snapshot();

    /// <summary>
    /// Subscribes to every change that happens after this call, in order, until the candidate stops or the subscription
    /// is disposed. <see cref="Subscription{T}.Lost"/> counts the changes that a slow reader missed.
    /// </summary>
    public Subscription<ElectionChange> Subscribe() => _events.Subscribe();

    /// <summary>
    /// Streams every change from the start of the enumeration, in order, until the candidate stops. A reader that falls
    /// more than 256 changes behind misses the oldest, which is counted in a metric.
    /// </summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    public IAsyncEnumerable<ElectionChange> ObserveAsync(CancellationToken cancellationToken = default) =>
        CallerContext.Leave(_events.ReadChangesAsync(cancellationToken));

    /// <summary>
    /// Starts a job regardless of its schedule, and returns without waiting for it. If the job is running, it runs
    /// again afterwards.
    /// </summary>
    /// <param name="job">The job's name.</param>
    /// <returns>False if this node does not lead, is resigning or has no such job.</returns>
    public bool TryRunJob(string job) => JobClient.TryRun(job);

    /// <summary>
    /// Waits until a job has succeeded on any node: for a job that runs once, the version that this application has;
    /// for any other job, its last run. Call it before the host starts, so that the application serves only afterwards.
    /// The log shows what it is waiting for.
    /// </summary>
    /// <remarks>
    /// <para>
    /// For the job <c>migrations</c>, this node migrates under a separate lease, and does not campaign until that has
    /// succeeded. The leader is not interrupted.
    /// </para>
    /// <para>
    /// Other jobs run on the leader. If the leader's build does not have the job, this node requests a handover, and
    /// returns the leadership if the run fails.
    /// </para>
    /// <para>
    /// If this call starts the candidate, only the awaited job and the <see cref="JobSchedule.Once"/> jobs before it
    /// run until the host has started.
    /// </para>
    /// </remarks>
    /// <param name="job">The job's name.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait, but not the job. A job that fails is retried, and the wait continues.
    /// </param>
    /// <exception cref="ArgumentException">This node has no such job.</exception>
    /// <exception cref="InvalidOperationException">
    /// The job was skipped, or the store cannot elect before the host has started.
    /// </exception>
    /// <exception cref="OperationCanceledException">The token was canceled, or the candidate was stopped.</exception>
    public Task WaitForJobAsync(string job, CancellationToken cancellationToken = default) =>
        JobClient.WaitAsync(job, cancellationToken);

    /// <summary>
    /// Resigns if this node leads, leaves the member list and stops for good. Takes at most the drain limit, one lease
    /// duration and one store request.
    /// </summary>
    public Task StopAsync() => _lifetime.StopAsync();

    /// <inheritdoc cref="StopAsync()"/>
    /// <param name="cancellationToken">Cancels the wait. The candidate keeps stopping.</param>
    public Task StopAsync(CancellationToken cancellationToken) => StopAsync().WaitAsync(cancellationToken);

    /// <summary>Stops the candidate; see <see cref="StopAsync()"/>.</summary>
    public ValueTask DisposeAsync() => new(StopAsync());

    /// <inheritdoc cref="CandidateLoop.AddWork"/>
    internal void AddWork(Func<Leadership, Task> work) => Loop.AddWork(work);

    /// <inheritdoc cref="CandidateLifetime.UntilLeadingAsync"/>
    internal Task<Leadership> UntilLeadingAsync(CancellationToken cancellationToken = default) =>
        _lifetime.UntilLeadingAsync(cancellationToken);

    private static void ThrowIfInvalid(string election, ElectionOptions options)
    {
        if (ElectionOptionsValidator.Problems(election, options) is { Count: > 0 } problems)
        {
            throw new ArgumentException(
                string.Join("; ", problems.Select(p => $"{p.Setting} is {p.Value}; allowed: {p.Allowed}")));
        }

        if (options.Announcements is { } announcements && announcements.Election != election)
        {
            throw new ArgumentException(
                $"Announcements belongs to election '{announcements.Election}'; allowed: one for '{election}'");
        }
    }
}
