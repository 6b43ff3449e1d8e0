using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>
/// Runs the same services under the generic host and under an election, and compares what they observe.
/// </summary>
public sealed class HostParityTests
{
    private static readonly Dictionary<string, (Action<Registrar> Add, string[] ReadyAfter)> Scenarios = new()
    {
        ["lifecycle order across services"] =
            (r => r.Add<Lifecycle<First>>().Add<Lifecycle<Second>>(), ["Second started"]),
        ["tokens of a background service"] =
            (r => r.Add<Background>().Add<Lifecycle<Second>>(), ["Second started", "executing"]),
        ["a service that returns"] = (r => r.Add<Subscriber>(), ["subscribed"]),
        ["a stop call that throws"] = (r => r.Add<Lifecycle<First>>().Add<FailsToStop>(), ["FailsToStop started"]),
        ["asynchronous disposal"] = (r => r.Add<DisposesBothWays>(), ["start"]),
        ["a factory"] =
            (r => r.Add(services => new Subscriber(services.GetRequiredService<Journal>())), ["subscribed"]),
        ["a service added twice"] = (r => r.Add<Subscriber>().Add<Subscriber>(), ["subscribed"]),
    };

    public static TheoryData<string> Names => [.. Scenarios.Keys];

    [Theory, MemberData(nameof(Names))]
    public async Task Hosted_services_observe_the_same_calls_and_cancellation_tokens_as_in_the_generic_host(
        string scenario) =>
        Assert.Equal(
            await ObserveAsync(scenario, underElection: false), await ObserveAsync(scenario, underElection: true));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_missing_transitive_dependency_of_a_hosted_service_fails_host_startup(bool underElection)
    {
        using var host = Build(new Journal(), underElection, registrar =>
        {
            registrar.Services.AddSingleton<Incomplete>();
            registrar.Add<NeedsIncomplete>();
        });

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains(
            $"Unable to resolve service for type '{typeof(First)}' while attempting to activate '{typeof(Incomplete)}'",
            error.Message,
            StringComparison.Ordinal);
    }

    private static async Task<IReadOnlyList<string>> ObserveAsync(string scenario, bool underElection)
    {
        var journal = new Journal();
        using (var host = Build(journal, underElection, Scenarios[scenario].Add))
        {
            await host.StartAsync();
            foreach (var line in Scenarios[scenario].ReadyAfter)
                await journal.UntilAsync(line);
            journal.Write("shutdown");
            // The generic host rethrows an exception that a service throws while stopping; an election logs it.
            await Task.WhenAny(host.StopAsync());
        }

        // The "executing" line has no fixed position, because ExecuteAsync starts concurrently with the lifecycle calls
        // that follow StartAsync.
        return [.. journal.Lines.Where(line => line != "executing")];
    }

    private static IHost Build(Journal journal, bool underElection, Action<Registrar> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(journal);
        add(new Registrar(builder.Services, underElection
            ? builder.AddElection("shop", options =>
                (options.WarmUp, options.LeaseDuration, options.DrainLimit) =
                    (false, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1)))
                .UseStore(_ => new InProcessStore())
            : null));
        return builder.Build();
    }

    private sealed record Registrar(IServiceCollection Services, ElectionBuilder? Election)
    {
        public Registrar Add<T>(Func<IServiceProvider, T>? factory = null)
            where T : class, IHostedService
        {
            if (Election is null)
                _ = factory is null ? Services.AddHostedService<T>() : Services.AddHostedService(factory);
            else
                _ = factory is null
                    ? Election.AddHostedService<T>(
                        Declarations.EndsItsWork, typeof(T).GenericTypeArguments.FirstOrDefault()?.Name)
                    : Election.AddHostedService(factory, Declarations.EndsItsWork);
            return this;
        }
    }

    private sealed class First;

    private sealed class Second;

    private sealed record Incomplete(First Missing);

    private class Lifecycle<TName>(Journal journal) : IHostedLifecycleService, IDisposable
    {
        public Task StartingAsync(CancellationToken cancellationToken) => CallAsync("starting", cancellationToken);

        public Task StartAsync(CancellationToken cancellationToken) => CallAsync("start", cancellationToken);

        public Task StartedAsync(CancellationToken cancellationToken) => CallAsync("started", cancellationToken);

        public virtual Task StoppingAsync(CancellationToken cancellationToken) =>
            CallAsync("stopping", cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => CallAsync("stop", cancellationToken);

        public Task StoppedAsync(CancellationToken cancellationToken) => CallAsync("stopped", cancellationToken);

        public void Dispose() => journal.Write($"{typeof(TName).Name} disposed");

        private async Task CallAsync(string call, CancellationToken token)
        {
            journal.Write($"{typeof(TName).Name} enters {call}, cancelled: {token.IsCancellationRequested}");
            await Task.Yield();
            journal.Write($"{typeof(TName).Name} {call}");
        }
    }

    private sealed class FailsToStop(Journal journal) : Lifecycle<FailsToStop>(journal)
    {
        public override Task StoppingAsync(CancellationToken cancellationToken) =>
            throw new InvalidOperationException("The queue is unavailable.");
    }

    private sealed class Background(Journal journal) : BackgroundService, IHostedLifecycleService
    {
        private CancellationToken _start;
        private CancellationToken _stopping;
        private CancellationToken _stop;

        public Task StartingAsync(CancellationToken cancellationToken) => Task.FromResult(_start = cancellationToken);

        public Task StartedAsync(CancellationToken cancellationToken)
        {
            journal.Write("started");
            return Task.CompletedTask;
        }

        public Task StoppingAsync(CancellationToken cancellationToken) => RecordTokensAsync("stopping");

        public override async Task StopAsync(CancellationToken cancellationToken)
        {
            _stop = cancellationToken;
            await RecordTokensAsync("before the base class stops");
            await base.StopAsync(cancellationToken);
        }

        public Task StoppedAsync(CancellationToken cancellationToken) => RecordTokensAsync("stopped");

        public override void Dispose()
        {
            _ = RecordTokensAsync("disposed");
            base.Dispose();
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            _stopping = stoppingToken;
            journal.Write("executing");
            await Task.WhenAny(Task.Delay(Timeout.Infinite, stoppingToken));
            await RecordTokensAsync("draining");
        }

        private Task RecordTokensAsync(string moment)
        {
            journal.Write(
                $"{moment}: canceled tokens: start {_start.IsCancellationRequested}, " +
                $"stopping {_stopping.IsCancellationRequested}, stop {_stop.IsCancellationRequested}");
            return Task.CompletedTask;
        }
    }

    private class Subscriber(Journal journal) : BackgroundService
    {
        public override void Dispose()
        {
            journal.Write("disposed");
            base.Dispose();
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            stoppingToken.Register(() => journal.Write("unsubscribed"));
            journal.Write("subscribed");
            return Task.CompletedTask;
        }
    }

    private sealed class NeedsIncomplete(Journal journal, Incomplete dependency) : Subscriber(journal)
    {
        public Incomplete Dependency => dependency;
    }

    private sealed class DisposesBothWays(Journal journal) : IHostedService, IDisposable, IAsyncDisposable
    {
        public async Task StartAsync(CancellationToken cancellationToken) => await WriteAsync("start");

        public async Task StopAsync(CancellationToken cancellationToken) => await WriteAsync("stop");

        public void Dispose() => journal.Write("disposed synchronously");

        public ValueTask DisposeAsync() => WriteAsync("disposed asynchronously");

        private ValueTask WriteAsync(string line)
        {
            journal.Write(line);
            return ValueTask.CompletedTask;
        }
    }
}
