using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Records;

/// <summary>The fence and the size limit of the ledger on a record store.</summary>
public sealed class RecordLedgerTests
{
    [Fact]
    public void A_write_of_an_older_term_is_refused() => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        await a.WriteAsync(1, "first");
        await b.WriteAsync(2, "second");
        await Assert.ThrowsAsync<StaleTermException>(() => a.WriteAsync(1, "stale"));
        Assert.Equal("second", await a.ReadAsync());
    });

    [Fact]
    public void A_write_of_another_holder_of_the_same_token_is_refused() => RecordWorld.Run(async world =>
    {
        await world.Start("a").WriteAsync(1, "first");
        await Assert.ThrowsAsync<StaleTermException>(() => world.Start("b").WriteAsync(1, "second"));
    });

    [Fact]
    public void A_write_that_a_newer_term_overtakes_is_refused() => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        a.Adapter.NextWrite = async write =>
        {
            await b.WriteAsync(2, "newer");
            return await write();
        };
        await Assert.ThrowsAsync<StaleTermException>(() => a.WriteAsync(1, "stale"));
        Assert.Equal("newer", await a.ReadAsync());
    });

    [Fact]
    public void A_write_beyond_two_MiB_is_refused_and_changes_nothing() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        await a.Store.WriteAsync(a.TermOf(1), "jobs/large", new string('x', 2_096_000), default);
        var before = world.Records[RecordWorld.LedgerKey];
        var error = await Assert.ThrowsAsync<ArgumentException>(() => a.AppendAsync(new string('x', 2000)));
        Assert.StartsWith("An election's ledger record is limited to 2,097,152 characters of JSON", error.Message);
        Assert.Same(before, world.Records[RecordWorld.LedgerKey]);

        await a.WriteAsync(1, "small");
        await a.AppendAsync("entry");
        Assert.Equal(["entry"], await a.ReadLogAsync());
    });

    [Fact]
    public void The_applications_values_leave_room_for_job_states() => RecordWorld.Run(world =>
    {
        var a = world.Start("a");
        return FullLedger.AssertJobStatesStillFitAsync<ArgumentException>(a.Store, a.TermOf(1));
    });

    [Theory]
    [InlineData("shop..bill..plan")]
    [InlineData("shop.job-commands")]
    public void Plans_and_commands_may_use_the_whole_ledger(string election) => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");

        await a.Store.WriteAsync(a.TermOf(1) with { Election = election }, "k", new string('x', 2_000_000), default);

        Assert.Single(await a.Store.ReadAsync(election, "k", default));
    });
}
