namespace AspireElection.Dashboard.Watching;

/// <summary>Runs a monitor for each election on the page, for the lifetime of the host.</summary>
internal sealed class Watches : BackgroundService
{
    private readonly IReadOnlyList<ElectionWatch> _watches;
    private readonly Func<string, IElectionStore> _storeOf;

    /// <param name="settings">The settings that name the elections.</param>
    /// <param name="storeOf">
    /// Returns the store of an election. It must not block or throw if the server is unavailable. The store is not
    /// disposed by this class.
    /// </param>
    /// <param name="clock">The clock for lease times and ages.</param>
    /// <param name="logger">Logs when a store becomes unavailable and when it recovers.</param>
    public Watches(
        PageSettings settings, Func<string, IElectionStore> storeOf, TimeProvider clock, ILogger<Watches> logger)
    {
        _storeOf = storeOf;
        Viewers = new Viewers(clock, TimeSpan.FromSeconds(30));
        _watches = [.. settings.Elections.Select(e => new ElectionWatch(e, settings.KindOf(e), clock, Changed, Viewers, logger))];
    }

    /// <summary>
    /// Limits frequent polling to times when the page has viewers. Otherwise every application that maps the page would
    /// query the store every second indefinitely.
    /// </summary>
    public Viewers Viewers { get; }

    /// <summary>Raised when a snapshot has changed.</summary>
    public ChangeSignal Changed { get; } = new();

    public IReadOnlyList<ElectionPicture> Snapshots => [.. _watches.Select(w => w.Snapshot)];

    /// <summary>Returns the latest snapshot of an election.</summary>
    public ElectionPicture Of(string election) => _watches.Select(w => w.Snapshot).First(p => p.Election == election);

    /// <summary>Records the result of probing the leader of an election.</summary>
    public void Called(string election, long term, DateTimeOffset sentAt, CallAnswer answer) =>
        _watches.First(w => w.Snapshot.Election == election).Called(term, sentAt, answer);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_watches.Select(w => w.RunAsync(_storeOf(w.Snapshot.Election), stoppingToken)));
}
