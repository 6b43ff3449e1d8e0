using AspireElection.Jobs;

namespace AspireElection.FaultNodes;

/// <summary>A job that must not run again after it has succeeded. Its effect is a log entry with its term.</summary>
internal sealed class OnceJob : ILeaderJob
{
    public const string Log = "once";

    public string Name => "once";

    public JobSchedule Schedule { get; } = JobSchedule.Once("1");

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        // The job deliberately does not check for an existing log entry: the library must ensure that it runs only
        // once.
        await context.Ledger.AppendAsync(context.Term, Log, $"{context.Term.Token}", 100, stopping);
        return JobOutcome.Done;
    }
}
