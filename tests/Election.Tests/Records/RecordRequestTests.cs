namespace AspireElection.Tests.Records;

/// <summary>How the record store handles an adapter that fails, hangs or repeats a request.</summary>
public sealed class RecordRequestTests
{
    [Fact]
    public void An_append_whose_reply_is_lost_succeeds_and_is_stored_once() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        a.Adapter.NextWrite = async write =>
        {
            await write();
            throw new IOException("Connection reset");
        };
        await a.AppendAsync("entry");
        Assert.Equal(["entry"], await a.ReadLogAsync());
    });

    [Fact]
    public void An_append_that_the_driver_repeats_is_stored_once() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        a.Adapter.NextWrite = async write =>
        {
            await write();
            return await write();
        };
        await a.AppendAsync("entry");
        Assert.Equal(["entry"], await a.ReadLogAsync());
    });

    [Fact]
    public void A_renewal_that_meets_a_new_waiter_does_not_wait_behind_the_polls() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var term = await a.AcquireAsync();
        _ = world.Start("b").AcquireAsync();
        await world.DelayAsync(0.1);
        var pacedFrom = world.Seconds;
        while (world.Seconds == pacedFrom)
            await a.Store.ListAsync(RecordWorld.Election, default);

        var sentAt = world.Seconds;
        var result = await a.RenewAsync(term);

        Assert.Equal(["b"], world.Queue);
        Assert.Equal((RenewAnswer.Renewed, sentAt), (result, world.Seconds));
    });

    [Fact]
    public void An_append_whose_request_is_lost_fails() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        await a.AppendAsync("first");
        a.Adapter.NextWrite = _ => throw new IOException("Connection reset");
        await Assert.ThrowsAsync<StoreUnavailableException>(() => a.AppendAsync("second"));
        Assert.Equal(["first"], await a.ReadLogAsync());
    });

    [Fact]
    public void A_write_that_arrives_late_does_not_replace_a_later_one() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        Func<Task<string?>>? late = null;
        a.Adapter.NextWrite = write =>
        {
            late = write;
            throw new IOException("Connection reset");
        };
        await Assert.ThrowsAsync<StoreUnavailableException>(() => a.WriteAsync(1, "first"));
        await a.WriteAsync(1, "second");
        await late!();
        Assert.Equal("second", await a.ReadAsync());
    });

    [Fact]
    public void A_server_that_refuses_every_acquisition_is_called_once_per_poll() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        a.Adapter.BeforeRequest = _ =>
        {
            a.Adapter.NextWrite = _ => Task.FromResult<string?>(null);
            return Task.CompletedTask;
        };
        _ = a.AcquireAsync();
        await world.DelayAsync(10);
        Assert.InRange(a.Adapter.Requests, 80, 125);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_adapter_that_hangs_gives_one_error_within_the_timeout(bool observesToken) =>
        RecordWorld.Run(async world =>
        {
            var a = world.Start("a");
            a.Adapter.BeforeRequest = token => Task.Delay(Timeout.Infinite, observesToken ? token : default);
            var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => a.AcquireAsync());
            Assert.Equal(
                "records: the server did not respond within 3 s; check its load and the network", error.Message);
            Assert.InRange(world.Seconds, 3, 3.15);
        });

    [Fact]
    public void An_adapter_that_explains_its_timeout_promptly_has_its_error_reported() => RecordWorld.Run(async world =>
    {
        var (a, explanation) = (world.Start("a"), new StoreUnavailableException("The pool is exhausted."));
        var term = await a.AcquireAsync();
        a.Adapter.BeforeRequest = async token =>
        {
            var timedOut = new TaskCompletionSource();
            using var registration = token.Register(timedOut.SetResult);
            await timedOut.Task;
            await world.DelayAsync(0.05);
            throw explanation;
        };
        Assert.Same(explanation, await Assert.ThrowsAsync<StoreUnavailableException>(() => a.RenewAsync(term)));
    });

    [Fact]
    public void A_renewal_that_hangs_fails_within_the_renew_period() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var term = await a.AcquireAsync();
        var startedAt = world.Seconds;
        a.Adapter.BeforeRequest = token => Task.Delay(Timeout.Infinite, token);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => a.RenewAsync(term));
        Assert.InRange(world.Seconds - startedAt, 2.9, 3.15);
    });

    [Fact]
    public void Writes_that_wait_behind_a_hanging_one_fail_with_it() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        a.Adapter.BeforeRequest = token => Task.Delay(Timeout.Infinite, token);
        foreach (var append in Enumerable.Range(0, 10).Select(i => a.AppendAsync($"{i}")).ToList())
            await Assert.ThrowsAsync<StoreUnavailableException>(() => append);
        Assert.InRange(world.Seconds, 5, 5.15);
    });

    [Fact]
    public void An_adapter_that_throws_gives_one_line_with_its_message() => RecordWorld.Run(async world =>
    {
        var (a, cause) = (world.Start("a"), new InvalidOperationException("No such table.\nCreate it."));
        a.Adapter.BeforeRequest = _ => throw cause;
        Func<Task>[] calls =
        [
            () => a.AcquireAsync(), () => a.RenewAsync(a.TermOf(1)), () => a.ReleaseAsync(a.TermOf(1)),
            () => a.HeartbeatAsync(), a.ReadAsync, () => a.AppendAsync("entry"),
        ];
        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAsync<StoreUnavailableException>(call);
            Assert.Matches(@"^records: InvalidOperationException: No such table\.[^\n]+Create it\.$", error.Message);
            Assert.Same(cause, error.InnerException);
        }

        Assert.Equal(0, world.Seconds);
    });

    [Fact]
    public void An_error_that_the_adapter_has_worded_is_not_changed() => RecordWorld.Run(async world =>
    {
        var (a, worded) = (world.Start("a"), new StoreUnavailableException("db:1433 is read-only"));
        a.Adapter.BeforeRequest = _ => throw worded;
        Assert.Same(worded, await Assert.ThrowsAsync<StoreUnavailableException>(() => a.AcquireAsync()));
    });
}
