using System.Diagnostics;
using AspireElection;
using AspireElection.Stores;
using AspireElection.Tests.JobClock;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

/// <summary>
/// Makes the jobs of an application's election due by a <see cref="SharedClock"/>. Leases and timeouts keep real time.
/// The runtime calls it before <c>Main</c>, and requires this name without a namespace.
/// </summary>
internal static class StartupHook
{
    public static void Initialize() => DiagnosticListener.AllListeners.Subscribe(new HostObserver());

    private static void WrapStore(IServiceCollection services)
    {
        var clock = new SharedClock(Environment.GetEnvironmentVariable(SharedClock.PathVariable)!);
        var store = services.Last(service => service.ServiceType == typeof(IElectionStore) && service.IsKeyedService);
        services.AddKeyedSingleton<IElectionStore>(store.ServiceKey, (provider, key) =>
            new StoreWithJobClock((IElectionStore)store.KeyedImplementationFactory!(provider, key), clock));
    }

    private sealed class HostObserver : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "Microsoft.Extensions.Hosting")
                value.Subscribe(this);
        }

        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value is { Key: "HostBuilding", Value: IHostBuilder builder })
                builder.ConfigureServices((_, services) => WrapStore(services));
        }

        public void OnError(Exception error)
        {
        }

        public void OnCompleted()
        {
        }
    }

    private sealed class StoreWithJobClock(IElectionStore inner, TimeProvider clock) : DelegatingStore(inner.Kind)
    {
        public override string Promise => inner.Promise;

        internal override StoreCapabilities Capabilities => StoreCapabilities.Of(inner) with { JobClock = clock };

        public override ValueTask DisposeAsync() => inner.DisposeAsync();

        protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult(inner);
    }
}
