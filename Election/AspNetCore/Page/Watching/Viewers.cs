using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>Tracks whether the page has viewers. Each view counts for <paramref name="lasts"/>.</summary>
internal sealed class Viewers(TimeProvider clock, TimeSpan lasts)
{
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(15);

    private readonly ChangeSignal _looks = new();
    private long _until = long.MinValue;

    public void Look()
    {
        Volatile.Write(ref _until, clock.After(lasts));
        _looks.Raise();
    }

    /// <summary>Waits until the page has a viewer. Returns immediately if it already has one.</summary>
    public async Task UntilLookedAtAsync(CancellationToken stopping)
    {
        while (true)
        {
            var look = _looks.Next;
            if (clock.GetTimestamp() < Volatile.Read(ref _until))
                return;
            await look.WaitAsync(stopping);
        }
    }

    /// <summary>
    /// Delays the next store read: for <paramref name="pause"/> if the page has viewers, otherwise for a
    /// longer interval that ends early on the next view.
    /// </summary>
    public async Task PauseAsync(TimeSpan pause, CancellationToken stopping)
    {
        var look = _looks.Next;
        if (clock.GetTimestamp() < Volatile.Read(ref _until))
            await Task.Delay(pause, clock, stopping);
        else
            await ChangeSignal.WaitAsync(look, Rest, stopping);
    }
}
