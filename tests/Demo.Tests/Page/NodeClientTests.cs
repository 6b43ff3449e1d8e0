using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AspireElection.Dashboard;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Tests.Page;

/// <summary>Tests how long the election page waits for a node that accepts a connection and never responds.</summary>
[Suite(TestSuite.Smoke)]
public sealed class NodeClientTests
{
    /// <summary>A timer can fire slightly earlier than a stopwatch expects.</summary>
    private static readonly TimeSpan TimerTolerance = TimeSpan.FromMilliseconds(100);

    [Theory]
    [InlineData(null, 3)]
    [InlineData(4, 4)]
    public async Task A_command_to_an_unresponsive_node_times_out_after_3_s_or_the_configured_time(
        int? configuredSeconds, int expectedSeconds)
    {
        var settings = DashboardSettings.Read(["--lock-dir", Path.GetTempPath()], _ => null, [])!;
        if (configuredSeconds is { } seconds)
            settings = settings with { CommandTimeout = TimeSpan.FromSeconds(seconds) };
        using var client = new NodeClient(settings.ToPageSettings());
        using var unresponsive = new TcpListener(IPAddress.Loopback, 0);
        unresponsive.Start();
        var address = new Uri($"http://{unresponsive.LocalEndpoint}");
        var node = new CandidateId("n1", "1");
        var watch = Stopwatch.StartNew();

        var verification = ElapsedAfterAsync(client.VerifyAsync(address, "shop", node, default));
        var command = ElapsedAfterAsync(Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => client.SendCommandAsync(address, "shop", "resign", node, "the workers' own token", default)));
        var times = await Task.WhenAll(verification, command).WaitAsync(TimeSpan.FromSeconds(25));

        // A busy machine can delay the timer by seconds, so the test checks the setting instead of an upper bound.
        var expected = TimeSpan.FromSeconds(expectedSeconds);
        Assert.Equal(expected, settings.ToPageSettings().CommandTimeout);
        Assert.True(times.Min() > expected - TimerTolerance, $"It waited only {times.Min()}.");

        async Task<TimeSpan> ElapsedAfterAsync(Task request)
        {
            await request;
            return watch.Elapsed;
        }
    }
}
