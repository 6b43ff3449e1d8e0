using AspireElection.Stores.Quorum;
using AspireElection.Timing;

namespace AspireElection.Tests.Quorum;

/// <summary>An error about a missing majority includes the reason why each peer is unreachable.</summary>
public sealed class ConnectionErrorTests
{
    [Fact]
    public async Task A_peer_with_a_different_cluster_key_reports_the_key_mismatch()
    {
        await using var peers = await PeersInProcess.StartAsync(2);
        await using var outsider = peers.CreateOutsider("another key for tests alone");
        await UntilReportedAsync(() => outsider.ListAsync("jobs", default).AsTask(), "p2: the cluster keys differ");
    }

    [Fact]
    public async Task A_client_reports_the_socket_error_of_a_stopped_peer()
    {
        var addresses = new Dictionary<string, Uri> { ["p1"] = new($"http://127.0.0.1:{FreePorts.Next()}") };
        await using var client = new QuorumClient(addresses, [], PeersInProcess.Key, BootClock.Instance);
        // Windows retries a refused connection for about as long as the timeout, so the error may be a refusal or a
        // timeout.
        await UntilReportedAsync(() => client.ListAsync("jobs", default), "0 of 1 peers reachable. p1: ");
    }

    private static async Task UntilReportedAsync(Func<Task> call, string expected)
    {
        var message = "";
        await Wait.UntilAsync(
            async () =>
            {
                message = (await Assert.ThrowsAsync<StoreUnavailableException>(call)).Message;
                return message.Contains(expected, StringComparison.Ordinal);
            },
            $"the error contains '{expected}'",
            () => message);
    }
}
