using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Stores.Sql;

/// <summary>
/// The token that a driver gets for a statement. Drivers cancel a statement by contacting the server synchronously, and
/// can throw while they do, so they never get the token of a timeout.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle to free.")]
internal sealed class StatementAbort
{
    private readonly CancellationTokenSource _source = new();

    public CancellationToken Token => _source.Token;

    public void RequestAfter(TimeSpan delay) =>
        _ = CancelAsync(delay).ContinueWith(static canceling => canceling.Exception, TaskScheduler.Default);

    private async Task CancelAsync(TimeSpan delay)
    {
        await Task.Delay(delay, BootClock.Instance);
        await _source.CancelAsync();
    }
}
