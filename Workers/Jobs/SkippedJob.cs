using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Workers.Jobs;

internal static class SkippedJob
{
    /// <summary>Adds a job that only reports that its work needs a server which this worker lacks.</summary>
    public static ElectionBuilder AddSkippedJob(this ElectionBuilder election, string name, JobSchedule schedule) =>
        election.AddLeaderJob(name, schedule, (_, _) => Task.FromResult(JobOutcome.Skipped("no database")));
}
