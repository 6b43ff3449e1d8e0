namespace AspireElection.Tests.Records;

/// <summary>Ledger writes that overlap share their requests, but each has its own outcome.</summary>
public sealed class CombinedWriteTests
{
    [Fact]
    public void A_thousand_overlapping_writes_take_a_few_requests() => RecordWorld.Run(async world =>
    {
        var a = Start(world);

        await Task.WhenAll(Enumerable.Range(0, 1000).Select(key => WriteAsync(a, $"key-{key}")));

        Assert.InRange(a.Adapter.Requests, 1, 4);
        Assert.Equal(1000, (await ReadKeysAsync(a)).Count);
    });

    [Theory]
    [InlineData("large", 1_600_000)]
    [InlineData("jobs/large", 2_100_000)]
    public void A_write_that_is_too_large_fails_alone(string key, int length) => RecordWorld.Run(async world =>
    {
        var a = Start(world);
        Task[] before = [a.AppendAsync("1"), a.AppendAsync("2"), WriteAsync(a, "before")];
        var large = WriteAsync(a, key, new string('x', length));

        await Task.WhenAll([.. before, a.AppendAsync("3"), WriteAsync(a, "later")]);

        await Assert.ThrowsAsync<ArgumentException>(() => large);
        Assert.Equal(["before", "later"], await ReadKeysAsync(a));
        Assert.Equal(["1", "2", "3"], await a.ReadLogAsync());
    });

    [Fact]
    public void A_write_that_is_canceled_while_it_waits_is_dropped_alone() => RecordWorld.Run(async world =>
    {
        var a = Start(world);
        using var cancellation = new CancellationTokenSource();
        var first = WriteAsync(a, "first");
        var canceled = WriteAsync(a, "canceled", token: cancellation.Token);
        var last = WriteAsync(a, "last");

        cancellation.Cancel();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        await Task.WhenAll(first, last);
        Assert.Equal(["first", "last"], await ReadKeysAsync(a));
    });

    [Fact]
    public void A_write_that_is_canceled_during_a_shared_request_does_not_fail_the_others() =>
        RecordWorld.Run(async world =>
        {
            var a = Start(world);
            using var cancellation = new CancellationTokenSource();
            var first = WriteAsync(a, "first");
            var canceled = WriteAsync(a, "canceled", token: cancellation.Token);
            var last = WriteAsync(a, "last");
            await first;
            await world.DelayAsync(0.005);

            cancellation.Cancel();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
            await last;
            Assert.Contains("last", await ReadKeysAsync(a));
        });

    [Fact]
    public void A_stale_write_is_refused_among_those_of_a_newer_term() => RecordWorld.Run(async world =>
    {
        var a = Start(world);
        Task[] current = [a.WriteAsync(2, "first"), a.WriteAsync(2, "second")];
        var stale = a.WriteAsync(1, "stale");

        await Task.WhenAll([.. current, a.WriteAsync(2, "last")]);

        await Assert.ThrowsAsync<StaleTermException>(() => stale);
        Assert.Equal("last", await a.ReadAsync());
    });

    private static RecordProcess Start(RecordWorld world)
    {
        var process = world.Start("a");
        process.Adapter.BeforeRequest = _ => world.DelayAsync(0.01);
        return process;
    }

    private static Task WriteAsync(
        RecordProcess process, string key, string value = "value", CancellationToken token = default) =>
        process.Store.WriteAsync(process.TermOf(1), key, value, token).AsTask();

    private static async Task<List<string>> ReadKeysAsync(RecordProcess process) =>
        [.. (await process.Store.ReadAsync(RecordWorld.Election, "", default)).Keys.Order()];
}
