using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// Tracks whether the election page has viewers. Each view counts as a viewer for <paramref name="activeFor"/>.
/// </summary>
internal sealed class ViewerActivity(TimeProvider clock, TimeSpan activeFor)
{
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(15);

    private readonly ChangeSignal _viewed = new();
    private long _activeUntil = long.MinValue;

    public bool HasViewers => clock.GetTimestamp() < Volatile.Read(ref _activeUntil);

    public void RecordView()
    {
        Volatile.Write(ref _activeUntil, clock.After(activeFor));
        _viewed.Raise();
    }

    /// <summary>Waits until the election page has a viewer. Returns immediately if it already has one.</summary>
    public async Task WaitForViewerAsync(CancellationToken stopping)
    {
        while (true)
        {
            var viewed = _viewed.Next;
            if (HasViewers)
                return;
            await viewed.WaitAsync(stopping);
        }
    }

    /// <summary>
    /// Delays the next store read: for <paramref name="activeInterval"/> if the election page has viewers, otherwise
    /// for a longer interval that ends early on the next page view.
    /// </summary>
    public async Task DelayAsync(TimeSpan activeInterval, CancellationToken stopping)
    {
        var viewed = _viewed.Next;
        if (HasViewers)
            await Task.Delay(activeInterval, clock, stopping);
        else
            await viewed.CompletesWithinAsync(IdleInterval, clock, stopping);
        stopping.ThrowIfCancellationRequested();
    }
}
