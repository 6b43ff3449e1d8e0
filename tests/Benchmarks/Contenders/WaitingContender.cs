namespace AspireElection.Benchmarks.Contenders;

/// <summary>The base class for locks, which do not report when they have started waiting.</summary>
internal abstract class WaitingContender : IContender
{
    /// <summary>
    /// The time after which the lock is assumed to be waiting. It is longer than a first attempt takes.
    /// </summary>
    private static readonly TimeSpan s_lineUp = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A process with many locks acquires only free ones, so it waits for each to finish. Attempts that piled up would
    /// each use a connection.
    /// </summary>
    public Task StandAsync() => Stamps.Contenders > 1 ? TryTakeAsync() : Task.WhenAny(TryTakeAsync(), Task.Delay(s_lineUp));

    public abstract Task ResignAsync();

    /// <summary>Waits for the lock, and then reports the leadership.</summary>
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
