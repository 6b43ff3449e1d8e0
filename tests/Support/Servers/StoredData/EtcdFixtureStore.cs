using System.Text;
using AspireElection.Hosting;
using AspireElection.Stores.Etcd;
using AspireElection.Tests.Etcd;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>A row has a key, the seconds that remain of its etcd lease or else 0, and its value.</summary>
internal sealed class EtcdFixtureStore(EtcdServer server) : FixtureStore
{
    /// <summary>As both ends of a range, this selects all keys.</summary>
    private static readonly ByteString All = ByteString.CopyFrom(0);

    public override string Name => "etcd";

    public override void Use(ElectionBuilder election) =>
        election.UseEtcd(options => options.ConnectionString = server.ConnectionString);

    public override async IAsyncEnumerable<FixtureRow> SaveAsync()
    {
        using var client = Connect();
        var range = await EtcdHelpers.SendAsync(client, (etcd, options) =>
            etcd.Keys.RangeAsync(new RangeRequest { Key = All, RangeEnd = All }, options));
        foreach (var entry in range.Kvs.OrderBy(entry => entry.CreateRevision))
        {
            var seconds = entry.Lease == 0 ? 0 : await GetRemainingSecondsAsync(client, entry.Lease);
            yield return new(entry.Key.ToByteArray(), Encoding.UTF8.GetBytes($"{seconds}"), entry.Value.ToByteArray());
        }
    }

    public override async Task RestoreAsync(IReadOnlyList<FixtureRow> rows)
    {
        using var client = Connect();
        await EtcdHelpers.SendAsync(client, (etcd, options) =>
            etcd.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = All, RangeEnd = All }, options));
        foreach (var row in rows)
        {
            var put = new PutRequest
            {
                Key = ByteString.CopyFrom(row.GetBytes(0)),
                Lease = row.GetNumber(1) == 0 ? 0 : await GrantAsync(client, row.GetNumber(1)),
                Value = ByteString.CopyFrom(row.GetBytes(2)),
            };
            await EtcdHelpers.SendAsync(client, (etcd, options) => etcd.Keys.PutAsync(put, options));
        }
    }

    private static async Task<long> GetRemainingSecondsAsync(EtcdClient client, long lease)
    {
        var response = await EtcdHelpers.SendAsync(client, (etcd, options) =>
            etcd.Leases.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = lease }, options));
        return Math.Max(response.TTL, 1);
    }

    private static async Task<long> GrantAsync(EtcdClient client, long seconds) =>
        (await EtcdHelpers.SendAsync(client, (etcd, options) =>
            etcd.Leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = seconds }, options))).ID;

    private EtcdClient Connect() => new(EtcdOptions.Parse(server.ConnectionString), BootClock.Instance);
}
