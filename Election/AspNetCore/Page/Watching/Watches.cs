namespace AspireElection.Dashboard.Watching;

/// <summary>All elections that the dashboard looks at; runs as long as the host does.</summary>
internal sealed class Watches : BackgroundService
{
    private readonly IReadOnlyList<ElectionWatch> _watches;
    private readonly Func<string, IElectionStore> _storeOf;

    /// <param name="settings">Which elections.</param>
    /// <param name="storeOf">Where an election lives; neither waits nor fails because a server is away. It stays its owner's.</param>
    /// <param name="clock">Of leases and ages.</param>
    /// <param name="logger">Told when a store goes away and comes back.</param>
    public Watches(
        PageSettings settings, Func<string, IElectionStore> storeOf, TimeProvider clock, ILogger<Watches> logger)
    {
        _storeOf = storeOf;
        Viewers = new Viewers(clock, TimeSpan.FromSeconds(30));
        _watches = [.. settings.Elections.Select(e => new ElectionWatch(e, settings.KindOf(e), clock, Changed, Viewers, logger))];
    }

    /// <summary>Somebody looks at the page: the store is asked as often as it changes. Else each application with a page would ask it each second for ever.</summary>
    public Viewers Viewers { get; }

    /// <summary>Raised when a picture has changed.</summary>
    public ChangeSignal Changed { get; } = new();

    public IReadOnlyList<ElectionPicture> Pictures => [.. _watches.Select(w => w.Picture)];

    /// <summary>The newest picture of one of them.</summary>
    public ElectionPicture Of(string election) => _watches.Select(w => w.Picture).First(p => p.Election == election);

    /// <summary>Somebody who leads was called.</summary>
    public void Called(string election, long term, DateTimeOffset sentAt, CallAnswer answer) =>
        _watches.First(w => w.Picture.Election == election).Called(term, sentAt, answer);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_watches.Select(w => w.RunAsync(_storeOf(w.Picture.Election), stoppingToken)));
}
