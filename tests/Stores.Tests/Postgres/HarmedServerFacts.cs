using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>Facts each of which harms a server of its own.</summary>
public abstract class HarmedServerFacts() : PostgresFacts(new PostgresServer())
{
    public override async ValueTask InitializeAsync() => await Server.StartAsync();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await Server.DisposeAsync();
    }
}
