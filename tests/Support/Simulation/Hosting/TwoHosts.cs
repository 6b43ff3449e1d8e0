using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>Runs two application hosts, each with one node of the same election.</summary>
internal static class TwoHosts
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Asserts that the first host leads and that, once it stops, the second leads with a higher fencing token.
    /// </summary>
    /// <param name="useStore">Selects the store of the election, as an application would.</param>
    public static async Task AssertHandoverAsync(Action<ElectionBuilder> useStore)
    {
        using var first = Build("node-1", useStore);
        using var second = Build("node-2", useStore);
        await first.StartAsync().WaitAsync(WaitLimit);
        var before = await Node(first).UntilLeadingAsync().WaitAsync(WaitLimit);
        await second.StartAsync().WaitAsync(WaitLimit);
        var campaign = Node(second).UntilLeadingAsync();
        await first.StopAsync().WaitAsync(WaitLimit);
        Assert.False(before.IsTrusted);
        var after = await campaign.WaitAsync(WaitLimit);
        Assert.True(after.Token > before.Token);
        await second.StopAsync().WaitAsync(WaitLimit);
        Assert.False(after.IsTrusted);
    }

    private static Candidate Node(IHost host) => host.Services.GetRequiredKeyedService<Candidate>("jobs");

    private static IHost Build(string node, Action<ElectionBuilder> useStore)
    {
        var builder = Host.CreateApplicationBuilder();
        useStore(builder.AddElection("jobs", options => options.NodeId = node));
        return builder.Build();
    }
}
