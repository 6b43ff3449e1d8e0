using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Kills the process that runs a job, after each library's follower has had the same time to start.</summary>
internal sealed class JobFailovers : IPart
{
    public string Name => "job-failovers";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(185);

    public async Task MeasureAsync(Run run)
    {
        var contest = new Contest(run, TimeSpan.FromSeconds(160))
        {
            SettlingTime = TimeSpan.FromSeconds(7),
            Period = Elector.LeaseDuration,
        };
        var electors = await Elector.ForJobsAsync(run.Servers);
        await contest.RunConcurrentlyAsync(electors.Select(elector => new Pair(elector, Names.Killed)
        {
            // A job that is killed in every round would wait for its crash backoff.
            UsesNewElectionPerRound = elector.Name == Names.Own,
        }));
    }
}
