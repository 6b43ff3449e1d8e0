using AspireElection.Telemetry;

namespace AspireElection.Jobs;

/// <summary>Reports the missed, canceled, given-up and listed runs of one job to the log and the metrics.</summary>
internal sealed class ClosedRunReporter(JobDefinition job, TermContext term)
{
    private string Election => term.Context.Main.Election;

    public void Report(IReadOnlyList<ClosedRun> closed, IReadOnlyList<ListingNotice> notices, DateTimeOffset now)
    {
        foreach (var notice in notices)
            JobLog.OccurrencesListed(term.Logger, Election, job.Name, notice.Text);

        foreach (var canceled in closed.Where(run => run.Run.State == RunState.Canceled))
        {
            var user = term.Context.Commands.For(job).Cancel?.By ?? "a caller";
            JobLog.Canceled(term.Logger, Election, job.Name, canceled.Run.Time, user);
        }

        foreach (var givenUp in closed.Where(run => run.Run.State == RunState.GivenUp))
            JobLog.GivenUp(term.Logger, Election, job.Name, givenUp.Run.Time);

        var unserved = closed.Where(run => run.Run.State is RunState.Missed or RunState.Overtaken).ToList();
        if (unserved.Count > 0)
            term.Context.Main.Telemetry.JobMissed(job.Name, CountOf(unserved));

        var recorded = unserved.FindAll(run => run.Run.State == RunState.Missed && !run.WasPaused);
        if (recorded.Count > 0 && job.TryReserveMissWarning())
            WarnAboutMisses(recorded[^1].Run.Time, CountOf(recorded), now);
    }

    private static int CountOf(List<ClosedRun> closed) => int.CreateSaturating(closed.Sum(run => run.Count));

    private void WarnAboutMisses(DateTimeOffset latest, int count, DateTimeOffset now)
    {
        if (job.Schedule.StartWindow is { } window && now - latest > window)
            JobLog.Missed(term.Logger, Election, job.Name, latest, window);
        else
            JobLog.MissedRuns(term.Logger, Election, job.Name, count, latest);
    }
}
