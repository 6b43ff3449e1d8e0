using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>A scenario in which one partition kills every process that runs it.</summary>
internal static class CrashLoop
{
    public static void Run(ulong seeds) => Seeds.Run(
        seeds,
        setup => setup with { Partitions = 6, SynchronizesClocks = true, JobRetry = JobRetry.Default },
        cluster =>
        {
            cluster.StartSettled(3);
            var fatal = cluster.FatalKey = cluster.KeyOf(cluster.Random.Next(6));
            cluster.Schedule(FaultKind.Crash, cluster.Ownership.Runs.Find(r => r.Key == fatal)!.Process.Index, 0.2);

            cluster.Run(90);
            var crashes = cluster.Crashes;
            cluster.Run(30);

            // The longest delay is from 2.5 to 5 minutes, and 30 lease durations are 5 minutes.
            cluster.Require(
                crashes is > 3 and < 20 && cluster.Crashes - crashes <= 2,
                Checkers.CrashLoopsSlowDown,
                $"{crashes} crashes in 15 minutes, and then {cluster.Crashes - crashes} in 5 minutes");
            cluster.RunUntil(
                () => cluster.Ownership.Runs.Count(run => run.Key != fatal) == 5,
                Checkers.CrashLoopsSlowDown,
                "the other partitions run");
        });
}
