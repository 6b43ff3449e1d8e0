using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Postgres;

/// <summary>Base class for tests that inject server faults. Each test gets a dedicated server.</summary>
public abstract class DedicatedServerFacts() : PostgresFacts(new PostgresServer())
{
    public override async ValueTask InitializeAsync() => await Server.StartAsync();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await Server.DisposeAsync();
    }
}
