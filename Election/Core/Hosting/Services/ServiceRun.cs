using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Hosting;

/// <summary>The lifecycle calls of one start of a hosted service.</summary>
internal sealed class ServiceRun(
    IHostedService service, HostedServices services, ServiceOrder order, int position, Leadership leadership)
    : IDisposable
{
    // BackgroundService links its stopping token to the token passed to StartAsync. As in the host, StopAsync is what
    // ends ExecuteAsync in a handover.
    private readonly CancellationTokenSource _start = new();
    private readonly IHostedLifecycleService? _lifecycle = service as IHostedLifecycleService;
    private CancellationTokenRegistration _whenStopped;
    private CancellationTokenRegistration _whenLost;
    private bool _isStarted;

    /// <summary>Null unless the service is a <see cref="BackgroundService"/> that has started.</summary>
    public Task? ExecuteTask => _isStarted ? (service as BackgroundService)?.ExecuteTask : null;

    public async Task StartAsync(CancellationToken stopping)
    {
        // Another node may already lead, so this cannot wait for StopAsync, which needs the thread pool. Each service
        // is canceled separately, because its callbacks may block.
        _whenLost = leadership.Lost.UnsafeRegister(_ => services.Runtime.Threads.Cancel(_start), null);
        using var timeout = new CancellationTokenSource(services.Host.StartupTimeout, services.Clock);
        await using var whenTimedOut = timeout.Token.Register(_start.Cancel);
        await using var whenStopped = stopping.Register(_start.Cancel);
        var token = _start.Token;
        await order.StartAsync(position, 0, () => _lifecycle?.StartingAsync(token) ?? Task.CompletedTask, token);
        // Use a dedicated thread, because StartAsync may block and lease renewals need the thread pool.
        await order.StartAsync(position, 1, async () =>
        {
            await services.Runtime.Threads.StartLongRunning(() => service.StartAsync(token));
            _isStarted = true;
        }, token);
        await order.StartAsync(position, 2, async () =>
        {
            await (_lifecycle?.StartedAsync(token) ?? Task.CompletedTask);
            whenStopped.Unregister();
        }, token);
        // A service from AddLeaderService that is not a BackgroundService may run its loop on the token passed to
        // StartAsync, and relies on its cancellation when the term ends.
        if (services.Registrations[position].RestartsAfterReturn && service is not BackgroundService)
            _whenStopped = stopping.Register(_start.Cancel);
    }

    /// <summary>
    /// Stops and disposes the service. As in the host, a call that throws does not prevent the next, and a service that
    /// failed to start is only disposed.
    /// </summary>
    /// <param name="disposal">Disposes the service.</param>
    /// <param name="collect">Runs a lifecycle call and collects its exception.</param>
    public async Task StopAsync(Disposal disposal, Func<Func<Task>, Task> collect)
    {
        if (!_isStarted)
        {
            // A StartAsync that threw may already have begun ExecuteAsync.
            await collect(_start.CancelAsync);
            await collect(() => disposal.DisposeAsync().AsTask());
            return;
        }

        // Half of the drain limit is reserved, so that a service that is slow to stop cannot leave the others without
        // time.
        var deadline = services.Clock.After(services.DrainLimit / 2);
        // The cleanup gets this time after a lost lease too, because many services stop nothing with a canceled token.
        using var limit = new CancellationTokenSource(services.DrainLimit, services.Clock);
        // Another node may lead after the drain limit, so cancel the service's work even if an overridden StopAsync
        // never calls the base class.
        await using var whenLimitReached = limit.Token.Register(_start.Cancel);
        await CallAsync(0, () => _lifecycle?.StoppingAsync(limit.Token) ?? Task.CompletedTask);
        await CallAsync(1, () => service.StopAsync(limit.Token));
        await CallAsync(2, () => _lifecycle?.StoppedAsync(limit.Token) ?? Task.CompletedTask);
        if (ExecuteTask is { IsCompleted: false } work)
        {
            // An ExecuteAsync that ignores its cancellation token is still awaited, so that the service never runs
            // twice in this process.
            await collect(_start.CancelAsync);
            await Task.WhenAny(work);
        }

        await CallAsync(3, () => disposal.DisposeAsync().AsTask());
        // In the generic host, process exit stops a loop that runs on the token passed to StartAsync. The process may
        // keep running after a term ends, so cancel that token.
        if (leadership.StopReason != LossReason.Stopped)
            await collect(_start.CancelAsync);

        Task CallAsync(int phase, Func<Task> call) => collect(async () =>
        {
            try
            {
                await order.StopAsync(position, phase, call, deadline);
            }
            catch (OperationCanceledException canceled) when (limit.IsCancellationRequested)
            {
                throw new TimeoutException(
                    FormattableString.Invariant(
                        $"The service did not stop within the drain limit of {services.DrainLimit.TotalSeconds} s."),
                    canceled);
            }
        });
    }

    public void Dispose()
    {
        _whenLost.Dispose();
        _whenStopped.Dispose();
        // The stopping token runs its callbacks one at a time and may not have canceled the service's start token yet.
        if (_whenStopped != default)
            _start.Cancel();
        _start.Dispose();
    }
}
