using AspireElection.AspNetCore.Orders;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.ServiceDefaults.Stores;
using AspireElection.Stores.Quorum;
using AspireElection.Workers.Settings;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Workers.Stores;

/// <summary>The servers of which a worker was told, and the store that was chosen.</summary>
internal static class ElectionStores
{
    /// <summary>Both clients where both addresses are known: jobs use them whichever store elects.</summary>
    public static void AddServers(this WebApplicationBuilder builder, WorkerSettings settings)
    {
        var store = settings.Store;
        builder.Configuration.AddInMemoryCollection(
        [
            new("ConnectionStrings:redis", store.Addresses.Redis),
            new("ConnectionStrings:postgres", store.Addresses.Postgres),
            new(OrdersOfAppHost.TokenVariable, settings.AdminToken),
        ]);
        if (store.Addresses.Redis is not null)
            builder.AddRedisClient("redis");
        if (store.Addresses.Postgres is not null)
            builder.AddNpgsqlDataSource("postgres");
        builder.Services.AddSingleton(SqlMigration.InAssembly(typeof(ElectionStores).Assembly, "Migrations/"));
        builder.Services.AddSingleton<WrongForServer>();
        if (settings.Quorum is not { } quorum)
            return;
        builder.Services.AddQuorumPeer(quorum.ToOptions(settings.Election.NodeId));
        // Before the elections are added: what comes later stops earlier, and a leader needs its connections to resign.
        builder.Services.AddHostedService<QuorumConnections>();
    }

    /// <summary>Where the election lives; behind the drills where an operator may run them.</summary>
    public static ElectionBuilder UseChosenStore(this ElectionBuilder election, WorkerSettings settings) => election.UseStore(services =>
    {
        var store = settings.Quorum is null
            ? settings.Store.Open(services.GetRequiredService<IConnectionMultiplexer>, services.GetRequiredService<NpgsqlDataSource>)
            : services.GetRequiredService<QuorumStore>();
        if (settings.Store.Kind is "etcd" or "kubernetes")
            store = new CheckedStore(store, services.GetRequiredService<WrongForServer>());
        if (settings.AdminToken is not null && store is QuorumStore peer)
        {
            var drill = services.GetRequiredKeyedService<Drill>(settings.LockName);
            peer.IsCut = () => drill.IsCut;
        }

        return store;
    });
}
