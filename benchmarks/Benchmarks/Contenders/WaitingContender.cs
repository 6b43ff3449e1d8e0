namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// The base class for contenders that use a lock library, which does not report when it starts waiting.
/// </summary>
internal abstract class WaitingContender : IContender
{
    /// <summary>
    /// The time after which a contender is assumed to be waiting for the lock. It is longer than the first acquisition
    /// attempt takes.
    /// </summary>
    private static readonly TimeSpan s_enqueueDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Starts acquiring the lock. A process with many locks acquires only free ones, so it waits for each acquisition
    /// to finish. Acquisitions that piled up would each use a connection.
    /// </summary>
    public async Task CampaignAsync()
    {
        if (ContenderEvents.ContenderCount > 1)
            await AcquireOrExitAsync();
        else
            await AcquireOrExitAsync().WaitAsync(s_enqueueDelay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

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
