using AspireElection.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Exits;

/// <summary>Undeclared services whose <c>ExecuteAsync</c> returns by itself.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class LeftoverTests : ExitTests
{
    public enum Habit
    {
        DoesNothing,
        Unsubscribes,
        UsesSharedObjects,
        IsSingleton,
        Subscribes,
        SubscribesScoped,
        SubscribesNestedScoped,
        SubscribesTransient,
        SubscribesInOwnScope,
        StartsTask,
        StartsTaskInConstructor,
        StartsTaskAsSingleton,
    }

    [Theory]
    [InlineData(Habit.DoesNothing)]
    [InlineData(Habit.Unsubscribes)]
    [InlineData(Habit.UsesSharedObjects)]
    [InlineData(Habit.IsSingleton)]
    public void A_clean_service_survives_a_pause_an_outage_standby_and_a_handover(Habit habit) => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, habit));

        await leader.Node.PauseJobAsync(nameof(Service));
        await DelayAsync(5);
        await leader.Node.ResumeJobAsync(nameof(Service));
        await UntilStartedAsync(2);
        await ExpireAsync(leader);
        await UntilStartedAsync(3);
        leader.Node.Standby = true;
        await DelayAsync(5);
        leader.Node.Standby = false;
        await UntilStartedAsync(4);
        await leader.Node.ResignAsync();
        await UntilStartedAsync(5);

        Assert.Equal((false, 0), (IsStopping(leader), Environment.ExitCode));
    });

    [Fact]
    public void A_clean_service_hands_over_immediately_in_a_deployment() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, Habit.Unsubscribes));
        var follower = await RunAsync("b", _ => { });

        LifetimeOf(leader).StopApplication();
        await DelayAsync(0.1);

        Assert.True(follower.Node.IsLeader);
    });

    [Theory]
    [InlineData(Habit.Subscribes, "a reference to its Service")]
    [InlineData(Habit.SubscribesScoped, "a reference to its ScopedHandler")]
    [InlineData(Habit.SubscribesNestedScoped, "a reference to its NestedHandler")]
    [InlineData(Habit.SubscribesTransient, "a reference to its TransientHandler")]
    [InlineData(Habit.SubscribesInOwnScope, "a reference to its NestedHandler")]
    [InlineData(Habit.StartsTaskInConstructor, "a timer, task or thread that it has started")]
    [InlineData(Habit.StartsTask, "a timer, task or thread that it has started")]
    [InlineData(Habit.StartsTaskAsSingleton, "a timer, task or thread that it has started")]
    public void A_leftover_ends_the_process_before_the_successor_leads(Habit habit, string evidence) =>
        RunNodes(async () =>
        {
            var leader = await RunAsync("a", election => Add(election, habit));
            var follower = await RunAsync("b", _ => { });

            await leader.Node.ResignAsync();
            await Poll.UntilAsync(() => HasStopped(leader) || follower.Node.IsLeader, "the host stops");

            Assert.Equal((false, 1), (follower.Node.IsLeader, Environment.ExitCode));
            AssertLogged(leader, $"{evidence} still exists");
        });

    [Fact]
    public void A_leftover_that_delays_a_deployment_is_named() => RunNodes(async () =>
    {
        var leader = await RunAsync("a", election => Add(election, Habit.Subscribes));

        LifetimeOf(leader).StopApplication();
        await Poll.UntilAsync(() => HasStopped(leader), "the host stops");

        AssertLogged(leader, "(a reference to its Service still exists), so the lease is kept");
    });

    private async Task UntilStartedAsync(int count)
    {
        await Poll.UntilAsync(() => Journal.Count("started") == count, $"the service has started {count} times");
        await DelayAsync(1);
    }

    private void Add(ElectionBuilder election, Habit habit)
    {
        var pooled = new PooledClient();
        var isSingleton = habit is Habit.IsSingleton or Habit.StartsTaskAsSingleton;
        var scoped = isSingleton ? ServiceLifetime.Singleton : ServiceLifetime.Scoped;
        election.Services.AddSingleton(new Bus(habit, Journal, Unblocked.Task))
            .AddSingleton<Client>()
            .AddTransient<TransientHandler>();
        election.Services.Add(new(typeof(ScopedHandler), typeof(ScopedHandler), scoped));
        election.Services.Add(new(typeof(NestedHandler), typeof(NestedHandler), scoped));
        election.Services.Add(new(typeof(PooledClient), _ => pooled, scoped));
        if (isSingleton)
            election.Services.AddSingleton<Service>();

        election.AddHostedService<Service>();
    }

    private sealed record Bus(Habit Habit, Journal Journal, Task Endless)
    {
        public List<object> Subscribers { get; } = [];

        public async Task ListenAsync() => await Endless;
    }

    /// <summary>A singleton that starts its housekeeping when the first service needs it.</summary>
    private sealed class Client(Bus bus)
    {
        public Task Housekeeping { get; } = bus.ListenAsync();
    }

    private sealed class PooledClient;

    private sealed class NestedHandler;

    private sealed class TransientHandler;

    private sealed record ScopedHandler(NestedHandler Nested);

    private sealed class Service(
        Bus bus, ScopedHandler scoped, TransientHandler transient, IServiceProvider services, PooledClient pooled)
        : BackgroundService
    {
        private Task? _work = bus.Habit == Habit.StartsTaskInConstructor ? bus.ListenAsync() : null;

        // The base class would start the work on the thread pool, outside the simulation.
        public override Task? ExecuteTask => _work;

        public override Task StartAsync(CancellationToken cancellationToken)
        {
            _work = ExecuteAsync(cancellationToken);
            return Task.CompletedTask;
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            bus.Journal.Write("started");
            bus.Subscribers.AddRange(bus.Habit switch
            {
                Habit.Subscribes or Habit.Unsubscribes => [this],
                Habit.SubscribesScoped => [scoped],
                Habit.SubscribesNestedScoped => [scoped.Nested],
                Habit.SubscribesTransient => [transient],
                Habit.SubscribesInOwnScope =>
                    [services.CreateScope().ServiceProvider.GetRequiredService<ScopedHandler>().Nested],
                Habit.UsesSharedObjects => [services.GetRequiredService<Client>().Housekeeping, pooled],
                Habit.StartsTask or Habit.StartsTaskAsSingleton => [bus.ListenAsync()],
                _ => [],
            });
            if (bus.Habit == Habit.Unsubscribes)
                stoppingToken.Register(() => bus.Subscribers.Remove(this));

            return Task.CompletedTask;
        }
    }
}
