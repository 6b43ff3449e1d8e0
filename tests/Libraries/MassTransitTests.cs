using MassTransit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Libraries;

/// <summary>The in-memory transport does not connect hosts, so each node publishes to its own consumer.</summary>
public sealed class MassTransitTests : LibraryTests
{
    private const string BusCheck = "masstransit-bus";

    private TimeSpan? _consumerStopTimeout;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Work_runs_again_in_a_second_term(bool losesLease) => AssertSecondTermWorksAsync(losesLease);

    [Fact]
    public async Task The_health_check_of_the_bus_is_healthy_only_on_the_leader()
    {
        var (first, second) = await StartAsync();
        await UntilHealthAsync(first, BusCheck, HealthStatus.Healthy);
        Assert.Equal(HealthStatus.Unhealthy, (await second.CheckAsync(BusCheck)).Status);

        await HandOverAsync(first, second);

        await UntilHealthAsync(second, BusCheck, HealthStatus.Healthy);
        Assert.Equal(HealthStatus.Unhealthy, (await first.CheckAsync(BusCheck)).Status);
    }

    [Fact]
    public async Task A_message_that_a_follower_publishes_in_memory_is_accepted_and_never_consumed()
    {
        var (first, second) = await StartAsync();
        await Bus(second).Publish(new LongOrder()).WaitAsync(Limit);

        await HandOverAsync(first, second);
        await UntilOnlyWorkerAsync(second);

        Assert.False(first.Work.LongRun.IsCompleted || second.Work.LongRun.IsCompleted);
    }

    [Fact]
    public async Task After_a_consumer_outlasted_the_drain_limit_a_second_term_consumes_nothing_without_an_error()
    {
        var (first, second) = await StartSecondTermAfterLongConsumerAsync();

        // The follower's bus is a control: it consumes the same messages for as long as the leader's does not.
        var control = second.Services.GetRequiredService<IBusControl>();
        await control.StartAsync();
        await UntilOnlyWorkerAsync(second);
        await control.StopAsync();

        Assert.True(first.Candidate.IsLeader);
        Assert.Equal(HealthStatus.Healthy, (await first.CheckAsync(JobsCheck)).Status);
        Assert.Equal(HealthStatus.Degraded, (await first.CheckAsync(BusCheck)).Status);
    }

    [Fact]
    public async Task With_ConsumerStopTimeout_a_long_consumer_is_canceled_and_a_second_term_works()
    {
        _consumerStopTimeout = TimeSpan.FromSeconds(1);

        var (first, _) = await StartSecondTermAfterLongConsumerAsync();

        Assert.True((await first.Work.LongRun).IsCancellationRequested);
        await UntilOnlyWorkerAsync(first);
    }

    [Fact]
    public async Task With_StartsOncePerProcess_the_host_stops_after_a_consumer_outlasted_the_drain_limit()
    {
        StartsOncePerProcess = true;

        var (first, _) = await HandOverDuringLongConsumerAsync();

        await first.Stopped.WaitAsync(Limit);
        Assert.Equal(1, Environment.ExitCode);
    }

    protected override void Register(IServiceCollection services) => services.AddMassTransit(bus =>
    {
        // MassTransit otherwise reports its usage to its vendor.
        bus.DisableUsageTelemetry();
        services.Configure<MassTransitHostOptions>(options => options.ConsumerStopTimeout = _consumerStopTimeout);
        bus.AddConsumer<OrderConsumer>();
        bus.UsingInMemory((context, transport) => transport.ConfigureEndpoints(context));
    });

    protected override Task SubmitAsync(Node node) => Bus(node).Publish(new Order());

    private static IBus Bus(Node node) => node.Services.GetRequiredService<IBus>();

    private async Task<(Node Former, Node Successor)> HandOverDuringLongConsumerAsync()
    {
        var (first, second) = await StartAsync();
        await UntilOnlyWorkerAsync(first);
        await Bus(first).Publish(new LongOrder());
        await first.Work.LongRun;
        await HandOverAsync(first, second);
        await UntilOnlyWorkerAsync(second);
        return (first, second);
    }

    private async Task<(Node Leader, Node Follower)> StartSecondTermAfterLongConsumerAsync()
    {
        var (first, second) = await HandOverDuringLongConsumerAsync();
        first.Work.Finish.SetResult();
        await HandOverAsync(second, first);
        return (first, second);
    }

    public sealed record Order;

    public sealed record LongOrder;

    public sealed class OrderConsumer(Work work) : IConsumer<Order>, IConsumer<LongOrder>
    {
        public Task Consume(ConsumeContext<LongOrder> context) => work.RunLongAsync(context.CancellationToken);

        public Task Consume(ConsumeContext<Order> context)
        {
            work.Run();
            return Task.CompletedTask;
        }
    }
}
