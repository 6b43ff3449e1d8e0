using AspireElection.Stores.Etcd;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Tests.Etcd;

/// <summary>Helpers that read and modify etcd directly, bypassing the store.</summary>
internal static class EtcdHelpers
{
    public static EtcdStore CreateStore(EtcdServer server) =>
        new(EtcdOptions.Parse(server.ConnectionString), BootClock.Instance);

    /// <summary>Counts the candidates in the queue that do not hold a term.</summary>
    public static async Task<int> CountWaitingAsync(EtcdServer server, string election)
    {
        using var client = new EtcdClient(EtcdOptions.Parse(server.ConnectionString), BootClock.Instance);
        var snapshot = await ReadSnapshotAsync(client, election);
        return snapshot.Queue.Count(p => snapshot.Term is not { Released: false } term || p.Key != term.Key);
    }

    internal static async Task<LeaseSnapshot> ReadSnapshotAsync(EtcdClient client, string election) => LeaseSnapshot.Of(
        await client.ExecuteAsync(Txn.Of(LeaseSnapshot.Operations(election)), default));

    internal static async Task DeleteAsync(EtcdClient client, string key) =>
        await client.ExecuteAsync(Txn.Of(Txn.Delete(key)), default);

    internal static async Task PutAsync(EtcdClient client, string key, string value, long leaseId = 0) =>
        await client.ExecuteAsync(Txn.Of(Txn.Put(key, value, leaseId)), default);

    internal static async Task RevokeAsync(EtcdClient client, long leaseId) =>
        await SendAsync(client, (connection, callOptions) =>
            connection.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = leaseId }, callOptions));

    /// <summary>Sends a request that the store itself never sends.</summary>
    internal static async Task<T> SendAsync<T>(
        EtcdClient client, Func<EtcdConnection, CallOptions, AsyncUnaryCall<T>> request) =>
        (await client.SendAsync(
            (connection, callOptions) => request(connection, callOptions).ResponseAsync,
            RequestTimeout.Max,
            default)).Content;
}
