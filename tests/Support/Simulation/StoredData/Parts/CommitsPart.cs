using System.Collections.Concurrent;
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.StoredData.Stores;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>
/// The rows of <c>election_commits</c> for an occurrence, a caller's key, a version and both kinds of partition, and
/// the mark of a pruned occurrence. The check repeats each run, whose transaction must then be skipped.
/// </summary>
internal sealed class CommitsPart : FixturePart
{
    private const string ByTime = "commit-time";
    private const string ByKey = "commit-key";
    private const string ByVersion = "commit-version";
    private const string ByTenant = "commit-tenant";
    private const string ByIndex = "commit-index";
    private const string Pruned = "commit-pruned";

    private static readonly DateTimeOffset First = OccurrencesPart.NewYear(2001);
    private static readonly DateTimeOffset Second = OccurrencesPart.NewYear(2002);

    private readonly ConcurrentQueue<(string Job, Result Result)> _results = new();

    private enum Result
    {
        Committed,
        Skipped,
        Refused,
    }

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        var yearly = OccurrencesPart.Schedule;
        election
            .AddLeaderJob(ByTime, yearly, CommitAsync)
            .AddLeaderJob(ByKey, yearly, CommitAsync)
            .AddLeaderJob(Pruned, yearly, CommitAsync)
            .AddLeaderJob(ByVersion, JobSchedule.Once("v1").InBackground(), CommitAsync)
            .AddPartitionedJob(ByIndex, yearly, count: 1, CommitAsync, PartitionsPart.SettleQuickly);
        PartitionsPart.AddJob(node, ByTenant, yearly, CommitAsync);

        async Task CommitAsync(JobContext context, CancellationToken stopping) =>
            _results.Enqueue((context.Name, await TryCommitAsync((SqlFixtureStore)node.Store, context, stopping)));
    }

    public override async Task RecordAsync(FixtureNode leader)
    {
        await leader.UntilRunsAsync(ByVersion, 1);
        await RunFirstOccurrencesAsync(leader, Result.Committed);
        Assert.Equal(Result.Committed, await RunAsync(leader, Pruned, First));
        Assert.Equal(Result.Committed, await RunAsync(leader, Pruned, Second));
    }

    public override async Task CheckNewCommandsAsync(FixtureNode leader)
    {
        await RunFirstOccurrencesAsync(leader, Result.Skipped);
        var repeated = await AwaitResultAsync(leader, ByVersion, () => leader.Election.RunJobAsync(ByVersion));
        Assert.Equal(Result.Skipped, repeated);
        Assert.Equal(Result.Refused, await RunAsync(leader, Pruned, First));
        Assert.Equal(Result.Committed, await RunAsync(leader, ByTime, Second));
    }

    private static async Task<Result> TryCommitAsync(
        SqlFixtureStore store, JobContext context, CancellationToken stopping)
    {
        // Records are pruned by the server's clock, by which a fixture does age.
        var options = new CommitOnceOptions
        {
            Retention = context.Name == Pruned ? TimeSpan.FromMilliseconds(1) : Timeout.InfiniteTimeSpan,
        };
        if (context.Name == ByKey)
        {
            options.Name = FixtureNode.Text;
            options.Key = $"2000-12-31{FixtureNode.Text}";
        }

        try
        {
            await using var connection = store.CreateConnection();
            var isNew = await connection.CommitOnceAsync(context, options, (_, _) => Task.CompletedTask, stopping);
            return isNew ? Result.Committed : Result.Skipped;
        }
        catch (InvalidOperationException refusal) when (refusal.Message.Contains("pruned", StringComparison.Ordinal))
        {
            return Result.Refused;
        }
    }

    private async Task RunFirstOccurrencesAsync(FixtureNode leader, Result expected)
    {
        Assert.Equal(expected, await RunAsync(leader, ByTime, First));
        Assert.Equal(expected, await RunAsync(leader, ByKey, First));
        await PartitionsPart.UntilOwnedAsync(leader, ByTenant);
        Assert.Equal(expected, await RunAsync(leader, ByTenant, First, PartitionsPart.Keys[1]));
        Assert.Equal(expected, await RunAsync(leader, ByIndex, First));
    }

    private Task<Result> RunAsync(FixtureNode leader, string job, DateTimeOffset time, string? key = null) =>
        AwaitResultAsync(leader, job, () => leader.Election.RunOccurrenceAsync(job, time, key));

    private async Task<Result> AwaitResultAsync(FixtureNode leader, string job, Func<Task> request)
    {
        _results.Clear();
        await request();
        await leader.UntilAsync($"'{job}' has run", () => !_results.IsEmpty);
        var (ran, result) = Assert.Single(_results);
        Assert.Equal(job, ran);
        return result;
    }
}
