using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Tests.Servers;

namespace AspireElection.Benchmarks.Parts;

/// <summary>
/// Counts the requests that an idle follower sends to its server. All libraries are measured concurrently, because they
/// leave the machine idle.
/// </summary>
internal sealed class IdleFollowers : IPart
{
    public string Name => "idle-followers";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(80);

    public async Task MeasureAsync(Run run)
    {
        Elector[] all =
        [
            .. await Elector.OnRedisAsync(run.Servers),
            .. await Elector.OnPostgresAsync(run.Servers),
            .. await Elector.OnKubernetesAsync(run),
        ];
        await Task.WhenAll(all.Select(e => run.TryAsync(e.FigureName(Names.Requests), () => MeasureAsync(run, e))));
    }

    private static async Task MeasureAsync(Run run, Elector elector)
    {
        var port = elector.Store switch
        {
            Names.Redis => (await run.Servers.RedisAsync()).Port,
            Names.Postgres => (await run.Servers.PostgresAsync()).Port,
            _ => (await run.Servers.KubernetesAsync()).Port,
        };
        await using var proxy = new CountingProxy(port);
        // Match the port together with the text before it, because the password in the connection string can contain
        // the same digits.
        var counted = elector.Store == Names.Kubernetes ? run.Servers.Kubeconfig(proxy.Port) : elector.Connection
            .Replace($"127.0.0.1:{port}", $"127.0.0.1:{proxy.Port}", StringComparison.Ordinal)
            .Replace($"Port={port}", $"Port={proxy.Port}", StringComparison.Ordinal);
        await using var leader = new ContenderProcess(elector, "leader");
        await leader.BecomeLeaderAsync();
        await using var follower =
            new ContenderProcess(elector with { Connection = counted }, ContenderCommand.CountedNode);
        await follower.CampaignAsync();
        // Wait longer than one lease duration, so that the follower has announced itself before its requests are
        // counted.
        await Task.Delay(Elector.LeaseDuration * 1.2, run.Stop);
        var before = proxy.RoundTrips;
        await Task.Delay(TimeSpan.FromMinutes(1), run.Stop);
        run.Add(new Figure(elector.FigureName(Names.Requests), string.Empty, [proxy.RoundTrips - before]));
    }
}
