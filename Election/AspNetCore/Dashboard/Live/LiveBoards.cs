using AspireElection.Dashboard.Timeline;

namespace AspireElection.Dashboard.Live;

/// <summary>Holds one renderer of live updates per timeline range. A renderer without subscribers is idle.</summary>
internal sealed class LiveBoards(IServiceProvider services)
{
    private readonly Dictionary<TimelineRange, LiveBoard> _boards =
        TimelineRange.All.ToDictionary(r => r, r => ActivatorUtilities.CreateInstance<LiveBoard>(services, r));

    public LiveBoard this[TimelineRange range] => _boards[range];

    /// <summary>The number of browsers that are subscribed to live updates, across all timeline ranges.</summary>
    public int SubscriberCount => _boards.Values.Sum(b => b.SubscriberCount);

    public IEnumerable<LiveBoard> All => _boards.Values;
}
