using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Helpers that read and modify etcd directly, bypassing the store.</summary>
internal static class EtcdFacts
{
    public static EtcdStore Store(EtcdServer server) => new(EtcdOptions.Parse(server.ConnectionString), BootClock.Instance);

    /// <summary>Counts the candidates in the queue that do not hold a term.</summary>
    public static async Task<int> CountWaitingAsync(EtcdServer server, string election)
    {
        using var calls = new EtcdCalls(EtcdOptions.Parse(server.ConnectionString), BootClock.Instance);
        var look = await LookAsync(calls, election);
        return look.Line.Count(p => look.Term is not { Released: false } term || p.Key != term.Key);
    }

    internal static async Task<SeatLook> LookAsync(EtcdCalls calls, string election) => SeatLook.Of(
        await calls.DoAsync(Txn.Of(SeatLook.Operations(election)), default));

    internal static async Task DeleteAsync(EtcdCalls calls, string key) =>
        await calls.DoAsync(Txn.Of(Txn.Delete(key)), default);

    internal static async Task PutAsync(EtcdCalls calls, string key, string value, long lease = 0) =>
        await calls.DoAsync(Txn.Of(Txn.Put(key, value, lease)), default);

    internal static async Task RevokeAsync(EtcdCalls calls, long lease) =>
        await AskAsync(calls, (connection, head) => connection.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease }, head));

    /// <summary>Sends a request that the store itself never sends.</summary>
    internal static async Task<T> AskAsync<T>(EtcdCalls calls, Func<EtcdConnection, CallOptions, AsyncUnaryCall<T>> request) =>
        (await calls.AskAsync((connection, head) => request(connection, head).ResponseAsync, RequestBound.Longest, default)).Content;
}
