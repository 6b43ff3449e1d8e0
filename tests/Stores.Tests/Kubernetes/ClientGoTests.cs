using AspireElection.Stores.Kubernetes;
using AspireElection.Tests.Servers;
using k8s.Models;

namespace AspireElection.Tests.Kubernetes;

/// <summary>
/// client-go restarts its expiry timer only if a Lease, with its times truncated to whole seconds, differs from the one
/// it last read.
/// </summary>
public sealed class ClientGoTests(KubernetesServer server) : KubernetesFacts(server)
{
    [Fact]
    public async Task Every_renewal_is_visible_to_client_go()
    {
        var store = Store();
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var seen = new HashSet<string> { AsComparedByClientGo((await LeaseAsync())!.Spec) };
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, TestCancellation));
            var record = AsComparedByClientGo((await LeaseAsync())!.Spec);
            Assert.True(seen.Add(record), $"A renewal repeated the record {record}.");
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(900)]
    [InlineData(5000)]
    public void No_Lease_record_repeats_and_its_timestamps_do_not_drift_if_API_server_clocks_differ(int skewMs)
    {
        var random = new Random(skewMs);
        var start = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var seen = new HashSet<string>();
        V1LeaseSpec? spec = null;
        for (var i = 0; i < 1000; i++)
        {
            var now = start.AddMilliseconds(i * 250);
            var (acquired, renewed) = LeaseTimes.Next(spec, start, now.AddMilliseconds(-skewMs * random.Next(2)));
            spec = new V1LeaseSpec { AcquireTime = acquired, RenewTime = renewed };
            Assert.True(seen.Add(AsComparedByClientGo(spec)));
            Assert.True(renewed < now.UtcDateTime.AddMilliseconds(1));
            Assert.InRange(acquired, start.UtcDateTime.AddSeconds(-30), start.UtcDateTime.AddMilliseconds(1));
        }
    }

    private static string AsComparedByClientGo(V1LeaseSpec spec) =>
        $"{spec.HolderIdentity} {spec.LeaseDurationSeconds} {spec.AcquireTime:s} {spec.RenewTime:s} " +
        $"{spec.LeaseTransitions}";
}
