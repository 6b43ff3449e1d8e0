using AspireElection.Dashboard.Timeline;

namespace AspireElection.Dashboard.Live;

/// <summary>Holds one live board per timeline range. A board without subscribers is idle.</summary>
internal sealed class LiveBoards(IServiceProvider services)
{
    private readonly Dictionary<TimelineRange, LiveBoard> _boards =
        TimelineRange.All.ToDictionary(r => r, r => ActivatorUtilities.CreateInstance<LiveBoard>(services, r));

    public LiveBoard this[TimelineRange range] => _boards[range];

    /// <summary>The total number of subscribers of all boards.</summary>
    public int SubscriberCount => _boards.Values.Sum(b => b.SubscriberCount);

    public IEnumerable<LiveBoard> All => _boards.Values;
}
