using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Tests.Page;

/// <summary>Writes a job's record to a store, so that the page can show a run without a worker.</summary>
internal static class RecordedRun
{
    public const string Frame = "Shop.Report.Save in Report.cs:42";
    public const string TraceId = "514a672daf56cff1aa68917200d9fc75";

    /// <summary>Writes the record of a job with one run, which has failed if there is an error.</summary>
    public static async Task WriteAsync(IElectionStore store, Term term, string job, string? error)
    {
        var now = BootClock.Instance.GetUtcNow();
        var node = term.Candidate.NodeId;
        var site = error is null ? null : new ErrorSite("System.IO.IOException", [Frame]);
        var outcome = error is null ? "done" : "failed";
        var run = new PastRun { Started = now, Node = node, Term = 1, Outcome = outcome, Site = site?.Id };
        var state = new JobState { Job = job, Schedule = "every 1800s", State = outcome, LastError = error };
        await store.WriteAsync(term, $"jobs/{job}", state.ToJson(), default);
        await store.WriteAsync(term, $"jobs/{job}/runs", PastRun.ToJson([run with { TraceId = TraceId }]), default);
        if (site is not null)
            await store.WriteAsync(term, $"jobs/{job}/frames", ErrorSite.ToJson([site]), default);
    }
}
