using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection;

/// <summary>The dependencies and state that all parts of a candidate share.</summary>
internal sealed class ElectionContext
{
    private RunningCode? _code;

    public ElectionContext(
        string election,
        IElectionStore store,
        ElectionDurations times,
        ElectionRuntime runtime,
        ILogger logger,
        ElectionTelemetry telemetry,
        LocalNode node)
    {
        Election = election;
        Store = store;
        Times = times;
        Runtime = runtime;
        Logger = logger;
        Telemetry = telemetry;
        Node = node;
        Health = new StoreHealth(this);
        Labels = new NodeLabels(this);
    }

    public string Election { get; }

    public IElectionStore Store { get; }

    public StoreTime StoreTime => new(Store, Clock);

    public ElectionDurations Times { get; }

    public ElectionRuntime Runtime { get; }

    public TimeProvider Clock => Runtime.Clock;

    public ElectionThreads Threads => Runtime.Threads;

    public Random Random => Runtime.Random;

    public ILogger Logger { get; }

    public ElectionTelemetry Telemetry { get; }

    public LocalNode Node { get; }

    public StoreHealth Health { get; }

    public NodeLabels Labels { get; }

    public RunningCode Code => LazyInitializer.EnsureInitialized(ref _code, () => new RunningCode(this));

    /// <summary>Null if no application code has run, as in most elections of a process that has thousands.</summary>
    public RunningCode? CodeIfAny => Volatile.Read(ref _code);

    /// <summary>Must be set before the candidate starts. One without a host needs it only when it stops.</summary>
    public NodeHost Host
    {
        get => LazyInitializer.EnsureInitialized(ref field, static () => new NodeHost());
        set;
    }

    public required NodeLifetime Lifetime { get; init; }

    /// <summary>How long canceled code may keep running before it counts as hung.</summary>
    public TimeSpan HangLimit =>
        Host.ShutdownLimit > Times.DrainLimit ? Host.ShutdownLimit : Times.DrainLimit + NodeHost.Reserve;

    /// <summary>
    /// Keeps this candidate's leases while the node's work fills the thread pool. Null if the candidate runs no jobs or
    /// services. Must be set before the candidate starts.
    /// </summary>
    public BackupRenewer? Backup { get; set; }

    /// <summary>Null if the node has no environment, or is exempt. Must be set before the candidate starts.</summary>
    public EnvironmentGuard? Environment { get; set; }

    /// <summary>
    /// Called on the election loop when a campaign ends: with the exception if it failed, or with null if it acquired
    /// the lease. Must be set before the candidate starts, and must not throw.
    /// </summary>
    public Action<Exception?>? OnCampaignEnded { get; set; }

    /// <summary>
    /// Called when the lease is first observed, and when its holder changes. Must be set before the candidate starts,
    /// and must neither block nor throw.
    /// </summary>
    public Action? OnLeaseChanged { get; set; }
}
