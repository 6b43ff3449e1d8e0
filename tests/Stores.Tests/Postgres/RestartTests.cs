namespace AspireElection.Tests.Postgres;

/// <summary>
/// A restarted server has lost its locks, so it must wait for a term that a leader may still trust to expire.
/// </summary>
public sealed class RestartTests : RecoveryFacts
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task After_a_server_restart_only_an_unreleased_term_must_expire_and_after_a_crash_every_term_must(
        bool released, bool killed)
    {
        var immediately = released && !killed;
        // If no wait is expected, the lease duration is far longer than a recovery takes.
        var leaseDuration = immediately ? LongLease : LeaseDuration;
        var (one, before) = await LeadAsync(leaseDuration, released);
        var faultAt = Clock.GetTimestamp();
        if (killed)
            Server.Kill();
        await Server.RestartAsync(keepData: true);
        await AssertNextTermAsync(Server.ConnectionString, before, faultAt, leaseDuration, immediately);
        Assert.Equal(
            RenewAnswer.Lost,
            await one.RenewAsync(before, leaseDuration, CancellationToken.None).AsTask().WaitAsync(WaitTimeout));
    }
}
