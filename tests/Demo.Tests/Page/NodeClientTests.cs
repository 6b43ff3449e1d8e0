using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Tests.Page;

/// <summary>Tests how long the election page waits for a node that accepts a connection and never responds.</summary>
[Suite(TestSuite.Smoke)]
public sealed class NodeClientTests
{
    /// <summary>A timer can fire slightly earlier than a stopwatch expects.</summary>
    private static readonly TimeSpan TimerTolerance = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task Both_requests_of_a_command_to_an_unresponsive_node_time_out()
    {
        var expected = TimeSpan.FromSeconds(1);
        using var client = new NodeClient(expected);
        using var unresponsive = new TcpListener(IPAddress.Loopback, 0);
        unresponsive.Start();
        var address = new Uri($"http://{unresponsive.LocalEndpoint}");
        var node = new CandidateId("n1", "1");
        var watch = Stopwatch.StartNew();

        var times = await Task.WhenAll(
            TimeUntilTimeoutAsync(client.GetNonceAsync(address, "shop", default)),
            TimeUntilTimeoutAsync(client.SendAsync(address, node, "the workers' own token", "0", default)))
            .WaitAsync(TimeSpan.FromSeconds(25));

        // A busy machine can delay the timer by seconds, so the test has no tight upper bound.
        Assert.True(times.Min() > expected - TimerTolerance, $"It waited only {times.Min()}.");

        async Task<TimeSpan> TimeUntilTimeoutAsync(Task request)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
            return watch.Elapsed;
        }
    }
}
