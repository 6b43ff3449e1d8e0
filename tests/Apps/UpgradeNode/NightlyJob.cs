using System.Text.Json;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.UpgradeNode;

/// <summary>
/// A job that owes each tenant every night. Its keys are JSON, so that a release ignores the members that it lacks.
/// Each run prints its key and its occurrence.
/// </summary>
internal static class NightlyJob
{
    public const string Name = "nightly";

    /// <summary>Adds the job. The keys follow this prefix.</summary>
    public const string Flag = "--tenants=";

    /// <summary>Limits the node to one of the job's partitions.</summary>
    public const string OnePartitionFlag = "--one-tenant";

    /// <summary>Makes the job due at 22:00 instead of 02:00.</summary>
    public const string EveningFlag = "--evening";

    private static volatile PartitionKey[] s_keys = [];

    public static void SetKeys(string json) => s_keys = JsonSerializer.Deserialize<PartitionKey[]>(json)!;

    public static void AddTo(ElectionBuilder election, string[] flags) => election.AddPartitionedJob(
        Name,
        JobSchedule.Cron(flags.Contains(EveningFlag) ? "0 22 * * *" : "0 2 * * *").RunEveryOccurrence(),
        (_, _) => Task.FromResult<IEnumerable<PartitionKey>>(s_keys),
        PrintRunAsync,
        options =>
        {
            options.SettlingTime = TimeSpan.FromMilliseconds(200);
            options.KeyRefreshPeriod = TimeSpan.FromMilliseconds(200);
            options.MaxPerNode = flags.Contains(OnePartitionFlag) ? 1 : null;
        });

    public static async Task<List<TenantView>> ReadAsync(ILeaderElection election)
    {
        var map = await election.GetPartitionsAsync(Name);
        List<TenantView> tenants = [];
        foreach (var partition in map.Partitions)
        {
            var state = await map.GetJobStateAsync(partition);
            var idleUntil = state is { Status: not LeaderJobStatus.Running, OwedCount: 0 } ? state.NextRun : null;
            tenants.Add(new(
                partition.Key,
                partition.Owner?.NodeId,
                state?.Schedule,
                idleUntil,
                state?.OwedCount ?? 0,
                state?.UnfinishedCount ?? 0));
        }

        return tenants;
    }

    private static Task PrintRunAsync(JobContext context, CancellationToken stopping)
    {
        var run = FormattableString.Invariant($"{context.Partition!.Key} {context.Occurrence:MM-dd HH:mm zzz}");
        new NodeEvent(NodeEventKind.JobRan, Name, context.Term, run).Print();
        return Task.CompletedTask;
    }
}
