namespace AspireElection.Tests.PacketDrops;

[Suite(TestSuite.Faults)]
public sealed class VanishedFenceHolderTests
{
    [Theory]
    [InlineData("postgres", "copy")]
    [InlineData("sql", "read")]
    [InlineData("context", "read")]
    public async Task The_successor_writes_after_a_leader_has_vanished_in_a_transfer(string fence, string transfer)
    {
        await using var deployment = new NetworkDeployment();
        await deployment.StartServerAsync();
        var leader = await deployment.StartReplicaAsync("Work=import", $"Fence={fence}", $"Transfer={transfer}");
        await deployment.UntilAsync(() => leader.Printed("transferring").Count > 0, "the leader transfers rows");

        await deployment.VanishAsync(leader);
        var successor = await deployment.StartReplicaAsync("Work=import", $"Fence={fence}");

        await deployment.UntilTrueAsync("SELECT count(*) > 0 FROM orders");
        await deployment.UntilAsync(
            () => successor.Process.Output.Any(line => line.Contains("[136]", StringComparison.Ordinal)),
            "the successor logs that it ended the transaction");
    }
}
