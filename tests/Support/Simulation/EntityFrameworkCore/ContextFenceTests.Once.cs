using AspireElection.Fencing;
using AspireElection.Testing;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Tests.EntityFrameworkCore;

// Transactions that commit once for an occurrence.
public abstract partial class ContextFenceTests
{
    private readonly TestLeadership _leader = new();

    [Theory]
    [InlineData(FaultPoint.None)]
    [InlineData(FaultPoint.AfterStatement)]
    [InlineData(FaultPoint.BeforeCommit)]
    [InlineData(FaultPoint.AfterCommit)]
    public async Task Only_the_first_call_for_an_occurrence_commits_also_if_its_strategy_retries(FaultPoint fault)
    {
        // A transaction that finds no tables may be begun twice.
        await using var setup = CreateContext();
        await setup.Database.CommitOnceAsync(
            _leader.CreateJobContext(), new() { Name = "setup" }, _ => Task.CompletedTask);
        await using var db = CreateContext(retries: true);
        _faults.Next = fault;

        Assert.True(await CommitOnceAsync(db));
        Assert.False(await CommitOnceAsync(db));

        Assert.Equal("5", await ReadAsync());
        Assert.Equal(fault == FaultPoint.None ? 2 : 3, _faults.Transactions);
    }

    [Theory]
    [InlineData(FaultPoint.BeforeCommit, typeof(StaleTermException))]
    [InlineData(FaultPoint.AfterCommit, null)]
    public async Task A_retry_of_an_occurrence_after_a_failover_is_stale_only_if_its_commit_failed(
        FaultPoint fault, Type? expected)
    {
        await using var db = CreateContext(retries: true);
        _faults.Next = fault;
        _faults.BeforeRetry = async () =>
        {
            var successor = new TestLeadership(token: 2);
            await using var other = CreateContext();
            await CommitOnceAsync(other, successor);
            // A call that finds the record rolls back, so it does not advance the fence.
            await SaveAsync(successor.Leadership.Term, 7);
        };

        var error = await Record.ExceptionAsync(async () => Assert.True(await CommitOnceAsync(db)));

        Assert.Equal(expected, error?.GetType());
        Assert.Equal("5 7", await ReadAsync());
    }

    [Fact]
    public async Task A_context_and_its_driver_share_the_record_of_an_occurrence()
    {
        await using var db = CreateContext();
        await CommitOnceAsync(db);

        var connection = db.Database.GetDbConnection();
        Assert.False(await connection.CommitOnceAsync(_leader.CreateJobContext(), (_, _) => Task.CompletedTask));
    }

    [Fact]
    public async Task An_occurrence_is_not_recorded_if_the_function_leaves_changes_unsaved()
    {
        await using var db = CreateContext();
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => db.Database.CommitOnceAsync(_leader.CreateJobContext(), _ => Task.FromResult(db.Add(new Order()))));

        // A skipped function would leave these changes to the next save.
        await Assert.ThrowsAsync<InvalidOperationException>(() => CommitOnceAsync(db));

        db.ChangeTracker.Clear();
        Assert.True(await CommitOnceAsync(db));
        Assert.Equal("5", await ReadAsync());
    }

    [Fact]
    public async Task An_occurrence_is_not_recorded_if_the_function_returns_after_a_cancellation()
    {
        await using var db = CreateContext();
        using var stopping = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => db.Database.CommitOnceAsync(_leader.CreateJobContext(), _ => stopping.CancelAsync(), stopping.Token));

        Assert.True(await CommitOnceAsync(db));
    }

    [Fact]
    public async Task An_occurrence_cannot_be_committed_inside_another_transaction()
    {
        await using var db = CreateContext();
        await using var transaction = await db.Database.BeginTransactionAsync();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => CommitOnceAsync(db));

        Assert.Contains("its own transaction", error.Message, StringComparison.Ordinal);
    }

    private Task<bool> CommitOnceAsync(ShopContext db, TestLeadership? leader = null) =>
        db.Database.CommitOnceAsync((leader ?? _leader).CreateJobContext(), token =>
        {
            db.Add(new Order { Quantity = 5 });
            return db.SaveChangesAsync(token);
        });
}
