using AspireElection.Jobs;
using AspireElection.Tests.Simulation.Histories;
using AspireElection.Tests.Simulation.Partitions;

namespace AspireElection.Tests.Simulation.Work;

/// <summary>Runs jobs, services and commands through random faults. See <see cref="Seeds"/> for more seeds.</summary>
public sealed class WorkHistoriesTests
{
    [Fact]
    public void Random_histories_of_work_satisfy_every_invariant() => Seeds.Run(6, seed => WorkHistory.Run(seed));

    [Theory]
    [InlineData(307)]
    [InlineData(493)]
    [InlineData(555)]
    [InlineData(6981)]
    [InlineData(14853)]
    public void A_history_of_work_that_once_failed_satisfies_every_invariant(int seed) => WorkHistory.Run((ulong)seed);

    [Fact]
    public void A_history_of_work_replays_identically() =>
        Seeds.Run(3, seed => Assert.Equal(WorkHistory.Run(seed), WorkHistory.Run(seed)));

    [Fact]
    public void On_Redis_a_partition_that_kills_its_process_starts_ever_more_slowly() => RunCrashLoop(seeds: 1);

    [Fact, Suite(TestSuite.Histories)]
    public void A_partition_that_kills_its_process_starts_ever_more_slowly_while_the_others_run() =>
        RunCrashLoop(seeds: 2);

    private static void RunCrashLoop(ulong seeds) => Seeds.Run(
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

/// <summary>Runs <see cref="WorkHistoriesTests"/> with many more seeds.</summary>
[Collection(ExclusiveCpu.Name), Suite(TestSuite.Histories)]
public sealed class LongWorkHistoriesTests
{
    /// <summary>The mutants of jobs and services must fail this test.</summary>
    [Fact]
    public void The_first_histories_of_work_satisfy_every_invariant() => Seeds.Run(150, seed => WorkHistory.Run(seed));

    /// <summary>Runs the next 900 seeds, half of them on each core.</summary>
    [Fact]
    public void Many_random_histories_of_work_satisfy_every_invariant() => Parallel.Invoke(
        () => Seeds.Run(450, seed => WorkHistory.Run(seed + 150)),
        () => Seeds.Run(450, seed => WorkHistory.Run(seed + 600)));
}
