using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>What tests ask of an etcd besides what its store does.</summary>
internal static class EtcdFacts
{
    public static EtcdStore Store(EtcdServer server) => new(EtcdOptions.Parse(server.ConnectionString), BootClock.Instance);

    /// <summary>Candidates in the line that hold no term.</summary>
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

    /// <summary>What the store itself does not ask.</summary>
    internal static async Task<T> AskAsync<T>(EtcdCalls calls, Func<EtcdConnection, CallOptions, AsyncUnaryCall<T>> request) =>
        (await calls.AskAsync((connection, head) => request(connection, head).ResponseAsync, RequestBound.Longest, default)).Content;
}
