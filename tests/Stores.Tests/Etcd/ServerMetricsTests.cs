using System.Globalization;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Etcd;

/// <summary>A healthy election does not raise etcd's count of failed requests, on which its alerts are based.</summary>
public sealed class ServerMetricsTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task Keep_alives_count_as_successful_and_watches_end_only_as_cancelled()
    {
        const int Renewals = 20;
        var (leader, follower) = (Store(), Store());
        var grant = await Acquire(leader, CreateCandidacy("node-1"));
        var waiting = Campaign(follower, CreateCandidacy("node-2"));
        await UntilQueueLength(2);
        await Until(async () => await CountAsync("started", "Watch") == 2, "both nodes watch");
        for (var i = 0; i < Renewals; i++)
            Assert.Equal(RenewAnswer.Renewed, await leader.RenewAsync(grant.Term, LongLease, TestCancellation));
        await Until(async () => await CountAsync("handled", "LeaseKeepAlive") >= Renewals, "the streams have ended");
        Assert.Empty(await FailuresAsync());

        await leader.ReleaseAsync(grant.Term, TestCancellation);
        await waiting.WaitAsync(WaitTimeout);
        await Until(async () => await CountAsync("handled", "Watch") == 2, "both watches have ended");
        // etcd never ends a watch with OK. Its alert rules leave out Canceled for that reason.
        var failure = Assert.Single(await FailuresAsync());
        Assert.Contains("grpc_code=\"Canceled\",grpc_method=\"Watch\"", failure);
    }

    private async Task<IEnumerable<string>> FailuresAsync() =>
        (await ReadAsync("handled")).Where(line => !line.Contains("grpc_code=\"OK\"", StringComparison.Ordinal));

    private async Task<int> CountAsync(string counter, string method) => (await ReadAsync(counter))
        .Where(line => line.Contains($"grpc_method=\"{method}\"", StringComparison.Ordinal))
        .Sum(line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    /// <summary>Returns the nonzero samples of one of etcd's gRPC request counters.</summary>
    private async Task<IEnumerable<string>> ReadAsync(string counter)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var metrics = await http.GetStringAsync(new Uri($"{Server.ConnectionString}/metrics"), TestCancellation);
        return metrics.Split('\n').Where(line =>
            line.StartsWith($"grpc_server_{counter}_total{{", StringComparison.Ordinal) &&
            !line.EndsWith(" 0", StringComparison.Ordinal));
    }
}
