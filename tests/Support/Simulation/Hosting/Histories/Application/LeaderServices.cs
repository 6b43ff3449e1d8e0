using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Works until it is stopped, or until it fails.</summary>
internal sealed class LoopService(HostProcess process, ServicePlan plan) : BackgroundService
{
    private static readonly TimeSpan TimeToFailure = TimeSpan.FromSeconds(17);

    public static async Task WorkAsync(HostProcess process, ServicePlan plan, CancellationToken stoppingToken)
    {
        using var execution = process.Begin(plan.Name, WorkKind.Loop, stoppingToken);
        var lifetime = plan.Kind == ServiceKind.FailingLoop ? TimeToFailure : Timeout.InfiniteTimeSpan;
        await process.Clock.PauseAsync(lifetime, stoppingToken);
        if (!stoppingToken.IsCancellationRequested)
            throw new IOException("The broker is unavailable.");

        await process.DelayAsync(plan.CleanupTime);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await WorkAsync(process, plan, stoppingToken);
        if (plan.Kind == ServiceKind.LoopThatStopsTheApplication)
            process.StopApplication(StopCause.ServiceCall);
    }
}

internal sealed class FinishedService(HostProcess process, ServicePlan plan) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var execution = process.Begin(plan.Name, WorkKind.Loop, stoppingToken);
        await process.Clock.PauseAsync(TimeSpan.FromSeconds(0.2), stoppingToken);
    }
}

internal sealed class SubscriberService(HostProcess process, ServicePlan plan) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        _ = process.Begin(plan.Name, WorkKind.LeftBehind, stoppingToken);
        return Task.CompletedTask;
    }
}

/// <summary>A service that is not a <see cref="BackgroundService"/>, so it declares how its work ends.</summary>
internal sealed class TimerService(HostProcess process, ServicePlan plan) : IHostedService
{
    private Execution? _timer;

    private WorkKind Kind => plan.Kind == ServiceKind.Scheduler ? WorkKind.LeftBehind : WorkKind.Loop;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _timer = process.Begin(plan.Name, Kind, CancellationToken.None);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        _timer?.OnStopRequested();
        if (Kind != WorkKind.LeftBehind)
            _timer?.Dispose();

        return Task.CompletedTask;
    }
}

internal sealed class TenantService(HostProcess process, TenantPlan plan, PartitionContext tenant) : BackgroundService
{
    public const string Name = "outbox";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var execution = process.Begin($"{Name}/{tenant.Key}", WorkKind.Tenant, stoppingToken);
        await process.Clock.PauseAsync(Timeout.InfiniteTimeSpan, stoppingToken);
        await process.DelayAsync(plan.CleanupTime);
    }
}
