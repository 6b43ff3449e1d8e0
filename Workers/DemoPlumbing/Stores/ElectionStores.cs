using AspireElection.AspNetCore.Admin;
using AspireElection.Hosting;
using AspireElection.Workers.Settings;

namespace AspireElection.Workers.Stores;

/// <summary>Applies the settings that select the servers and the store of the election.</summary>
internal static class ElectionStores
{
    /// <summary>
    /// Puts the connection strings, in their validated form, where the client integrations read them. Call this before
    /// <c>AddElection</c>.
    /// </summary>
    public static void AddServerSettings(this WebApplicationBuilder builder, WorkerSettings settings)
    {
        var store = settings.Store;
        builder.Configuration.AddInMemoryCollection(
        [
            new("ConnectionStrings:redis", store.Addresses.Redis),
            new("ConnectionStrings:postgres", store.Addresses.Postgres),
            new("ConnectionStrings:sqlite", settings.Sqlite),
            new(AppHostEndpoints.TokenVariable, settings.AdminToken),
        ]);
        builder.Services.AddSingleton<ServerSettingsCheck>();
    }

    /// <summary>Configures the election to use the store that the settings select.</summary>
    public static ElectionBuilder UseChosenStore(this ElectionBuilder election, WorkerSettings settings) =>
        settings.Store.Kind switch
        {
            "redis" => election.UseRedis(),
            "postgres" => election.UsePostgres(),
            "etcd" => election.UseEtcd(settings.Store.Addresses.Etcd!),
            "kubernetes" => election.UseKubernetes(settings.Store.Cluster),
            "quorum" => election.UseQuorum(settings.Quorum!.ToOptions(settings.Election.NodeId)),
            "file" => election.UseFile(settings.Store.Folder),
            "memory" => election.UseInProcess(),
            var other => throw new InvalidOperationException($"Unknown store '{other}'."),
        };
}
