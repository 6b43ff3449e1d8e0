using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>Runs a monitor for each election on the election page, for the lifetime of the host.</summary>
internal sealed class ElectionMonitors : BackgroundService
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstReadTimeout = TimeSpan.FromSeconds(2);

    private readonly IReadOnlyList<ElectionMonitor> _monitors;
    private readonly Func<string, IElectionStore> _storeOf;
    private readonly TimeProvider _clock;

    /// <param name="settings">The election page's settings, which name the elections to monitor.</param>
    /// <param name="storeOf">
    /// Returns the store of an election. It must not block or throw if the server is unavailable. The store is not
    /// disposed by this class.
    /// </param>
    /// <param name="clock">The clock that measures the remaining lease time and the age of observations.</param>
    /// <param name="logger">Logs when a store becomes unavailable and when it recovers.</param>
    public ElectionMonitors(
        PageSettings settings,
        Func<string, IElectionStore> storeOf,
        TimeProvider clock,
        ILogger<ElectionMonitors> logger)
    {
        _storeOf = storeOf;
        _clock = clock;
        Viewers = new ViewerActivity(clock, TimeSpan.FromSeconds(30));
        _monitors =
        [
            .. settings.Elections.Select(e =>
                new ElectionMonitor(e, settings.StoreKindOf(e), clock, Changed, Viewers, logger)
                {
                    LocalCandidate = settings.CandidateOf(e),
                }),
        ];
    }

    /// <summary>
    /// Limits frequent polling of the store to times when the election page has viewers. Otherwise every application
    /// that maps the page would query the store every second indefinitely.
    /// </summary>
    public ViewerActivity Viewers { get; }

    /// <summary>Raised when the snapshot of an election has changed.</summary>
    public ChangeSignal Changed { get; } = new();

    public IReadOnlyList<MonitorSnapshot> Snapshots => [.. _monitors.Select(w => w.Snapshot)];

    /// <summary>Returns the latest snapshot of an election.</summary>
    public MonitorSnapshot SnapshotOf(string election) =>
        _monitors.Select(w => w.Snapshot).First(p => p.Election == election);

    /// <summary>
    /// Records a page view. The first one waits briefly for current snapshots, because a page without JavaScript would
    /// otherwise only say that it is loading.
    /// </summary>
    public async Task RecordViewAsync()
    {
        var read = Task.WhenAll(_monitors.Where(w => w.Snapshot.Outage is null).Select(w => w.CatchUpAsync()));
        Viewers.RecordView();
        await read.CompletesWithinAsync(FirstReadTimeout, _clock);
    }

    /// <summary>
    /// Waits a few seconds at most until the members, jobs and partitions of an election have been read again. It waits
    /// for the regular read, so requests cannot increase the load on the store.
    /// </summary>
    public async Task RefreshAsync(string? election)
    {
        if (_monitors.FirstOrDefault(w => w.Snapshot.Election == election) is not { } monitor)
            return;
        var read = Task.WhenAll(monitor.NextListRead, monitor.Partitions.RequestReadAsync());
        Viewers.RecordView();
        await read.CompletesWithinAsync(RefreshTimeout, _clock);
    }

    /// <summary>Records the result of probing the leader of an election.</summary>
    public void RecordProbe(string election, long term, DateTimeOffset sentAt, ProbeResult result) =>
        _monitors.First(w => w.Snapshot.Election == election).RecordProbe(term, sentAt, result);

    /// <inheritdoc cref="ElectionMonitor.RecordKill"/>
    public void RecordKill(string election, CandidateId node, long? term) =>
        _monitors.First(w => w.Snapshot.Election == election).RecordKill(node, term);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_monitors.Select(w => w.RunAsync(_storeOf(w.Snapshot.Election), stoppingToken)));
}
