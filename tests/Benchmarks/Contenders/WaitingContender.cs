namespace AspireElection.Benchmarks.Contenders;

/// <summary>A lock, which does not tell when it has begun to wait.</summary>
internal abstract class WaitingContender : IContender
{
    /// <summary>Longer than its first try takes.</summary>
    private static readonly TimeSpan s_lineUp = TimeSpan.FromMilliseconds(100);

    /// <summary>Many locks are only taken where they are free. Tries that piled up would take a connection each.</summary>
    public Task StandAsync() => Stamps.Contenders > 1 ? TryTakeAsync() : Task.WhenAny(TryTakeAsync(), Task.Delay(s_lineUp));

    public abstract Task ResignAsync();

    /// <summary>Waits for the lock, and says that it leads.</summary>
    protected abstract Task TakeAsync();

    private async Task TryTakeAsync()
    {
        try
        {
            await TakeAsync();
        }
        catch (Exception exception)
        {
            await Console.Error.WriteLineAsync(exception.Message);
            Environment.Exit(1);
        }
    }
}
