using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>Whether somebody looks at the page, or has a moment ago: a look counts for <paramref name="lasts"/>.</summary>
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

    /// <summary>Goes on at once while somebody looks.</summary>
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

    /// <summary>The pause before the store is asked again: this one while somebody looks, else a longer one that ends with the next look.</summary>
    public async Task PauseAsync(TimeSpan pause, CancellationToken stopping)
    {
        var look = _looks.Next;
        if (clock.GetTimestamp() < Volatile.Read(ref _until))
            await Task.Delay(pause, clock, stopping);
        else
            await ChangeSignal.WaitAsync(look, Rest, stopping);
    }
}
