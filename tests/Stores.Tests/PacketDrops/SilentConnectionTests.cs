namespace AspireElection.Tests.PacketDrops;

[Suite(TestSuite.Faults)]
public sealed class SilentConnectionTests
{
    private const string InLongStatement = "wait_event = 'PgSleep' AND query_start < now() - interval '1 second'";
    private const string IsMigrating = $"SELECT count(*) > 0 FROM pg_stat_activity WHERE {InLongStatement}";
    private const string IsMigrated = "SELECT count(*) > 0 FROM pg_attribute WHERE attname = 'note'";

    [Theory]
    [InlineData("sql-migration")]
    [InlineData("ef-migration")]
    public async Task A_migration_is_retried_if_only_its_connection_goes_silent(string work)
    {
        await using var deployment = new NetworkDeployment();
        await deployment.StartServerAsync();
        var replica = await deployment.StartReplicaAsync($"Work={work}");
        await deployment.UntilTrueAsync(IsMigrating);

        await deployment.SilenceAsync(replica, InLongStatement);

        await deployment.UntilTrueAsync(IsMigrated);
    }

    [Theory]
    [InlineData("sql-migration")]
    [InlineData("ef-migration")]
    public async Task The_next_replica_migrates_after_a_migrator_has_vanished(string work)
    {
        await using var deployment = new NetworkDeployment();
        await deployment.StartServerAsync();
        var first = await deployment.StartReplicaAsync($"Work={work}");
        await deployment.UntilTrueAsync(IsMigrating);

        await deployment.VanishAsync(first);
        await deployment.StartReplicaAsync($"Work={work}");

        await deployment.UntilTrueAsync(IsMigrated);
    }

    [Fact]
    public async Task Jobs_resume_with_the_next_term_after_all_connections_have_gone_silent()
    {
        await using var deployment = new NetworkDeployment();
        await deployment.StartServerAsync();
        var replica = await deployment.StartReplicaAsync("Work=ticks");
        await deployment.UntilAsync(() => replica.Printed("tick").Count >= 3, "the job runs");
        var token = replica.Printed("tick")[^1][1];

        await deployment.SilenceAsync(replica, "true");

        await deployment.UntilTrueAsync($"SELECT token > {token} FROM election_terms WHERE election = 'shop'");
        await deployment.UntilAsync(
            () => replica.Printed("tick")[^1][1] != token, "the job runs in the new term", TimeSpan.FromSeconds(12));
    }
}
