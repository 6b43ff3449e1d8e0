namespace AspireElection.Benchmarks.Contenders;

/// <summary>The base class for locks, which do not report when they have started waiting.</summary>
internal abstract class WaitingContender : IContender
{
    /// <summary>
    /// The time after which the lock is assumed to be waiting. It is longer than a first attempt takes.
    /// </summary>
    private static readonly TimeSpan s_enqueueDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A process with many locks acquires only free ones, so it waits for each to finish. Attempts that piled up would
    /// each use a connection.
    /// </summary>
    public Task CampaignAsync() =>
        ContenderEvents.ContenderCount > 1
            ? AcquireOrExitAsync()
            : Task.WhenAny(AcquireOrExitAsync(), Task.Delay(s_enqueueDelay));

    public abstract Task ResignAsync();

    /// <summary>Waits for the lock, and then reports the leadership.</summary>
    protected abstract Task AcquireAsync();

    private async Task AcquireOrExitAsync()
    {
        try
        {
            await AcquireAsync();
        }
        catch (Exception exception)
        {
            await Console.Error.WriteLineAsync(exception.Message);
            Environment.Exit(1);
        }
    }
}
