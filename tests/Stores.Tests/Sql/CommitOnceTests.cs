using AspireElection.Fencing;
using AspireElection.Jobs;
using AspireElection.Stores.Sql;
using AspireElection.Testing;

namespace AspireElection.Tests.Sql;

/// <summary>Transactions that commit once, on every database, with the contexts of a job's unit test.</summary>
public abstract class CommitOnceTests(SqlDatabase database) : SqlTestBase(database)
{
    private static readonly DateTimeOffset Night = new(2020, 3, 1, 2, 0, 0, TimeSpan.Zero);

    /// <summary>It rounds down to no time at all, so a record expires with the database's next millisecond.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromTicks(1);

    private readonly SqlFenceOptions _fence = new() { Table = SqlDatabase.NewName() };
    private TestLeadership _leader = new();

    private string Records => $"{_fence.Table}_commits";

    public override async ValueTask InitializeAsync() => await Database.QueryAsync($"CREATE TABLE {Table} (n int)");

    [Fact]
    public async Task An_occurrence_commits_once_in_any_term_and_with_any_offset()
    {
        Assert.True(await CommitAsync(Run()));
        Assert.False(await CommitAsync(Run()));
        _leader = new TestLeadership(token: 2);
        Assert.False(await CommitAsync(Run(Night.ToOffset(TimeSpan.FromHours(5)))));
        Assert.True(await CommitAsync(Run(Night.AddTicks(1))));
        Assert.True(await CommitAsync(Run(Night.AddDays(-1))));
        Assert.Equal(3, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task The_default_context_of_a_unit_test_commits_once()
    {
        Assert.True(await CommitAsync(_leader.CreateJobContext()));
        Assert.False(await CommitAsync(_leader.CreateJobContext()));
    }

    [Fact]
    public async Task A_stale_term_is_rejected()
    {
        var stale = Run(Night.AddDays(1));
        _leader = new TestLeadership(token: 2);
        await CommitAsync(Run());
        await Assert.ThrowsAsync<StaleTermException>(() => CommitAsync(stale));
    }

    [Fact]
    public async Task Jobs_tenants_names_and_keys_are_compared_as_bytes()
    {
        string[] texts = ["a", "A", "a ", "ä", "a\0", "a\\'", "\ud800", "\ud801", "😀", new('x', 1024)];
        foreach (var isNew in (bool[])[true, false])
        {
            foreach (var text in texts)
            {
                Assert.Equal(isNew, await CommitAsync(Run(job: text)));
                Assert.Equal(isNew, await CommitAsync(Run(tenant: text)));
                Assert.Equal(isNew, await CommitAsync(Run(), new() { Name = text }));
                Assert.Equal(isNew, await CommitAsync(Run(), new() { Key = text }));
            }
        }
    }

    [Fact]
    public async Task Reusing_a_name_in_an_attempt_throws_unless_its_key_differs_or_its_call_failed()
    {
        await CommitAsync(Run());
        var run = Run();
        Assert.False(await CommitAsync(run));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => CommitAsync(run));
        Assert.Contains("CommitOnceOptions.Name", error.Message, StringComparison.Ordinal);

        await Assert.ThrowsAsync<TimeoutException>(
            () => CommitAsync(run, new() { Name = "fees" }, _ => throw new TimeoutException()));
        Assert.True(await CommitAsync(run, new() { Name = "fees" }));
        Assert.True(await CommitAsync(run, new() { Name = "fees", Key = "other" }));
        Assert.Equal(3, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task A_function_that_returns_after_a_cancellation_is_rolled_back()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CommitAsync(Run(), then: _ =>
        {
            _leader.BeginResigning();
            return Task.CompletedTask;
        }));

        _leader = new TestLeadership(token: 2);
        Assert.True(await CommitAsync(Run()));
        Assert.Equal(1, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task A_function_cannot_commit_the_transaction_itself()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => CommitAsync(Run(), then: t => t.CommitAsync()));
        Assert.Equal(0, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task An_occurrence_that_is_not_newer_than_a_pruned_one_is_refused()
    {
        await CommitAsync(Run());
        await CommitAsync(Run(tenant: "other"));
        await CommitAsync(Run(), new() { Key = "2020-02-01 fees" });
        await CommitAsync(Run(), new() { Key = "undated" });
        await CommitAsync(Run(Night.AddDays(1)));
        Assert.False(await CommitAsync(Run()));

        await AgeRecordsAsync();
        await CommitAsync(Run(Night.AddDays(3)));

        foreach (var night in (DateTimeOffset[])[Night.AddDays(-1), Night, Night.AddDays(1)])
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => CommitAsync(Run(night)));
            Assert.Contains("pruned up to 2020-03-02 02:00:00Z", error.Message, StringComparison.Ordinal);
        }

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => CommitAsync(Run(Night.AddDays(9)), new() { Key = "2020-02-01 fees" }));
        Assert.False(await CommitAsync(Run(), new() { Key = "undated" }));
        Assert.False(await CommitAsync(Run(tenant: "other")));
        Assert.True(await CommitAsync(Run(Night.AddDays(2))));
        Assert.Equal(4, await Database.CountAsync($"{Records} WHERE committed_at > 0"));
    }

    [Fact]
    public async Task Pruning_spares_the_current_occurrence_future_ones_and_all_with_an_infinite_retention()
    {
        var future = DateTimeOffset.UtcNow.AddYears(1);
        await CommitAsync(Run());
        await CommitAsync(Run(future));
        await AgeRecordsAsync();

        await CommitAsync(Run(), new() { Name = "second", Retention = Shortest });
        await CommitAsync(Run(Night.AddDays(1)), new() { Retention = Timeout.InfiniteTimeSpan });
        await CommitAsync(Run(Night.AddDays(2)), new() { Retention = TimeSpan.MaxValue });
        Assert.False(await CommitAsync(Run()));

        await CommitAsync(Run(future.AddDays(1)), new() { Retention = Shortest });
        Assert.False(await CommitAsync(Run(future)));
        Assert.True(await CommitAsync(Run(future.AddDays(-1))));
    }

    [Fact]
    public async Task Deleting_a_record_lets_its_night_commit_again()
    {
        await CommitAsync(Run(tenant: "münchen"));
        await Database.QueryAsync(
            $"DELETE FROM {Records} " +
            "WHERE job = 'invoices' AND tenant = 'münchen' AND occurrence = '2020-03-01T02:00:00Z'");
        Assert.True(await CommitAsync(Run(tenant: "münchen")));
    }

    /// <summary>With other IDs, an update would commit every recorded night again.</summary>
    [Fact]
    public async Task The_stored_IDs_of_a_record_never_change()
    {
        await CommitAsync(Run(tenant: "north"));
        var hasIds = $"history_id = '86a76fb7561e0b09acb365c72956ee2e' AND ticks = {Night.UtcTicks} " +
            "AND record_id = '99945aac7b4e308dd54224b95942cd21'";
        Assert.Equal(1, await Database.CountAsync($"{Records} WHERE {hasIds}"));
    }

    [Fact]
    public async Task The_open_transaction_of_one_tenant_blocks_no_other_while_both_prune()
    {
        // SQLite has one writer at a time.
        var count = Database.Kind == SqlDialect.Sqlite ? 1 : 6;
        var tenants = Enumerable.Range(0, count).Select(n => new TestLeadership(election: $"tenant-{n}")).ToList();
        foreach (var night in (DateTimeOffset[])[Night, Night.AddDays(1)])
        {
            var open = 0;
            var allOpen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await Task.WhenAll(tenants.Select(tenant => CommitAsync(
                new JobContext(tenant.Leadership, tenant.Ledger) { ScheduledTime = night },
                then: _ =>
                {
                    if (Interlocked.Increment(ref open) == tenants.Count)
                        allOpen.SetResult();
                    return allOpen.Task.WaitAsync(TimeSpan.FromSeconds(30));
                })));
            await AgeRecordsAsync();
        }

        Assert.Equal(2 * count, await Database.CountAsync(Table));
    }

    private Task<object?> AgeRecordsAsync() =>
        Database.QueryAsync($"UPDATE {Records} SET committed_at = 1 WHERE committed_at > 0");

    private JobContext Run(DateTimeOffset? time = null, string job = "invoices", string? tenant = null) =>
        new(_leader.Leadership, _leader.Ledger)
        {
            Name = job,
            ScheduledTime = time ?? Night,
            Partition = tenant is null ? null : new(tenant, 0, 1, _leader.Leadership, _leader.Ledger),
        };

    private async Task<bool> CommitAsync(
        JobContext run, CommitOnceOptions? options = null, Func<SqlFencedTransaction, Task>? then = null)
    {
        options ??= new();
        options.Fence = _fence;
        await using var connection = Database.CreateConnection();
        return await connection.CommitOnceAsync(run, options, async (transaction, token) =>
        {
            await using (var insert = transaction.CreateCommand($"INSERT INTO {Table} VALUES (1)"))
                await insert.ExecuteNonQueryAsync(token);
            await (then?.Invoke(transaction) ?? Task.CompletedTask);
        });
    }
}

[Collection<SqlOnMariaDb>]
public sealed class MariaDbCommitOnceTests(MariaDbDatabase database) : CommitOnceTests(database);

[Collection<SqlOnMySql>]
public sealed class MySqlCommitOnceTests(MySqlDatabase database) : CommitOnceTests(database);

[Collection<SqlOnPostgres>]
public sealed class PooledPostgresCommitOnceTests(PooledPostgresDatabase database) : CommitOnceTests(database);

[Collection<SqlOnSqlite>]
public sealed class SqliteCommitOnceTests(SqliteDatabase database) : CommitOnceTests(database);

[Collection<SqlOnSqlServer>, Suite(TestSuite.SqlServer)]
public sealed class SqlServerCommitOnceTests(SqlServerDatabase database) : CommitOnceTests(database);
