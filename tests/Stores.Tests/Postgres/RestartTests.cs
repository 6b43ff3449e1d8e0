namespace AspireElection.Stores.Tests.Postgres;

/// <summary>A restarted server has lost its locks, so it must wait for a term that a leader may still trust to expire.</summary>
public sealed class RestartTests : RecoveryFacts
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true, Traits = ["Run", "all"])]
    [InlineData(true, true)]
    public async Task After_a_restart_only_an_unreleased_term_is_waited_out_and_after_a_crash_any(bool released, bool killed)
    {
        var immediately = released && !killed;
        // Far above what a recovery takes where nothing may be waited for.
        var lease = immediately ? LongLease : Lease;
        var (one, before) = await LeadAsync(lease, released);
        var broken = Clock.GetTimestamp();
        if (killed)
            Server.Kill();
        await Server.RestartAsync(keepData: true);
        await FollowAsync(Server.ConnectionString, before, broken, lease, immediately);
        Assert.Equal(RenewAnswer.Lost, await one.RenewAsync(before, lease, CancellationToken.None).AsTask().WaitAsync(Bound));
    }
}
