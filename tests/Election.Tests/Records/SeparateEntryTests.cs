using AspireElection.Stores;
using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

/// <summary>Ledger values in separate records: their cost and their fence.</summary>
public sealed class SeparateEntryTests
{
    [Fact]
    public void Only_the_first_write_of_a_key_changes_the_ledger_record() => RecordWorld.Run(async world =>
    {
        var a = await JoinAsync(world, "a");
        await WriteAsync(a, 1, "first");
        var ledger = world.Records[RecordWorld.LedgerKey];

        await WriteAsync(a, 1, "second \"caf\u00E9\" \\");

        Assert.Same(ledger, world.Records[RecordWorld.LedgerKey]);
        Assert.Equal("second \"caf\u00E9\" \\", await world.Start("b").ReadAsync());
        Assert.All(world.Records.Keys, key => Assert.True(System.Text.Ascii.IsValid(world.Records[key]!)));
    });

    [Fact]
    public void A_write_in_flight_is_refused_once_a_newer_term_has_written_another_key() =>
        RecordWorld.Run(async world =>
        {
            var (a, b) = (await JoinAsync(world, "a"), await JoinAsync(world, "b"));
            await WriteAsync(a, 1, "first");
            a.Adapter.NextWrite = async write =>
            {
                await b.Store.WriteAsync(b.TermOf(2), "other", "value", default);
                return await write();
            };

            await Assert.ThrowsAsync<StaleTermException>(() => WriteAsync(a, 1, "stale"));

            Assert.Equal("first", await b.ReadAsync());
        });

    [Fact]
    public void An_entry_that_is_separated_while_a_newer_term_starts_is_fenced_too() => RecordWorld.Run(async world =>
    {
        var (a, b) = (await JoinAsync(world, "a"), await JoinAsync(world, "b"));
        await WriteAsync(a, 1, "first", key: "other");
        b.Adapter.NextWrite = async write =>
        {
            await WriteAsync(a, 1, "late");
            return await write();
        };
        await b.Store.WriteAsync(b.TermOf(2), "third", "value", default);

        Assert.Equal("late", await b.ReadAsync());
        Assert.All(EntryKeys(world), key =>
            Assert.Equal(2, RecordFormat.Parse<EntryContent>(world.Records[key]!)!.Content.Token));
    });

    [Fact]
    public void A_new_term_keeps_more_entries_than_fit_in_one_request() => RecordWorld.Run(async world =>
    {
        var (a, b) = (await JoinAsync(world, "a"), await JoinAsync(world, "b"));
        foreach (var value in (string[])["first", "second"])
        {
            for (var key = 0; key < 120; key++)
                await WriteAsync(a, 1, value, $"job-{key}");
        }

        await b.WriteAsync(2, "value");

        var values = await b.Store.ReadAsync(RecordWorld.Election, "job-", default);
        Assert.Equal(120, values.Values.Count(value => value == "second"));
    });

    [Fact]
    public void Combined_writes_in_flight_are_refused_once_a_newer_term_has_written() => RecordWorld.Run(async world =>
    {
        var (a, b) = (await JoinAsync(world, "a"), await JoinAsync(world, "b"));
        var keys = Enumerable.Range(0, 60).Select(key => $"job-{key}").ToList();
        await Task.WhenAll(keys.Select(key => WriteAsync(a, 1, "first", key)));
        a.Adapter.BeforeRequest = _ => world.DelayAsync(0.01);
        var before = WriteAsync(a, 1, "first", "other");
        var writes = keys.ConvertAll(key => WriteAsync(a, 1, "stale", key));
        await before;
        // The ledger and the first entries have then been read.
        await world.DelayAsync(0.025);

        await b.WriteAsync(2, "value");
        var seen = await b.Store.ReadAsync(RecordWorld.Election, "job-", default);

        foreach (var write in writes)
            await Assert.ThrowsAsync<StaleTermException>(() => write);
        Assert.Equal(seen, await b.Store.ReadAsync(RecordWorld.Election, "job-", default));
        Assert.DoesNotContain("stale", seen.Values);
    });

    [Fact]
    public void Overlapping_normal_and_separate_writes_of_a_key_apply_in_call_order() => RecordWorld.Run(async world =>
    {
        var a = await JoinAsync(world, "a");
        a.Adapter.BeforeRequest = _ => world.DelayAsync(0.01);

        await Task.WhenAll(WriteAsync(a, 1, "1"), WriteAsync(a, 1, "2"), a.WriteAsync(1, "3"), WriteAsync(a, 1, "4"));
        Assert.Equal("4", await a.ReadAsync());

        await Task.WhenAll(a.WriteAsync(1, "5"), a.WriteAsync(1, "6"), WriteAsync(a, 1, "7"), a.WriteAsync(1, "8"));
        Assert.Equal("8", await a.ReadAsync());
    });

    [Fact]
    public void A_normal_write_replaces_a_separate_value() => RecordWorld.Run(async world =>
    {
        var a = await JoinAsync(world, "a");
        await WriteAsync(a, 1, "first");
        await a.WriteAsync(1, "normal");
        Assert.Equal("normal", await a.ReadAsync());
    });

    [Fact]
    public void A_damaged_entry_falls_back_to_its_copy_and_is_replaced() => RecordWorld.Run(async world =>
    {
        var (a, b) = (await JoinAsync(world, "a"), await JoinAsync(world, "b"));
        await WriteAsync(a, 1, "first");
        await WriteAsync(a, 1, "second");
        world.Records[EntryKeys(world).Single()] = "damaged";

        await b.Store.WriteAsync(b.TermOf(2), "other", "value", default);
        Assert.Equal("first", await b.ReadAsync());
        await WriteAsync(b, 2, "third");
        Assert.Equal("third", await b.ReadAsync());
    });

    [Fact]
    public void A_stored_ledger_that_lists_no_entries_supersedes_them() => RecordWorld.Run(async world =>
    {
        var a = await JoinAsync(world, "a");
        await WriteAsync(a, 1, "first");
        world.Records[RecordWorld.LedgerKey] = """
            {"format":1,"sequence":9,"writeId":"aa",
            "content":{"token":2,"nodeId":"b","incarnation":"1","values":{"k":"earlier"},"logs":{}}}
            """;

        Assert.Equal("earlier", await a.ReadAsync());
        await Assert.ThrowsAsync<StaleTermException>(() => WriteAsync(a, 1, "stale"));
    });

    private static async Task<RecordProcess> JoinAsync(RecordWorld world, string nodeId)
    {
        var process = world.Start(nodeId, separatesEntries: true);
        await process.HeartbeatAsync();
        return process;
    }

    private static async Task WriteAsync(RecordProcess process, long token, string value, string key = "k") =>
        await StoreCapabilities.Of(process.Store).WriteSeparatelyAsync!(process.TermOf(token), key, value, default);

    private static IEnumerable<string> EntryKeys(RecordWorld world) =>
        world.Records.Keys.Where(key => key.EndsWith(".entry", StringComparison.Ordinal));
}
