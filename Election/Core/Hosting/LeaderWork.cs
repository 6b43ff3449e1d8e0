using AspireElection.History;
using AspireElection.Jobs;
using AspireElection.Migrations;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>Adds the work that a host runs in each term: the history, the migrations and the jobs.</summary>
internal static class LeaderWork
{
    /// <param name="candidate">A candidate that has not started.</param>
    /// <param name="jobs">The jobs, in the order in which they were added.</param>
    /// <param name="options">The candidate's options.</param>
    /// <param name="throttle">Limits concurrent history and job catalog requests across the host's elections.</param>
    /// <param name="clock">The clock by which jobs are due.</param>
    /// <param name="scopes">Creates the scope of each run of a job.</param>
    /// <param name="overrides">The configuration of the jobs that have any, by name.</param>
    public static void AddTo(
        Candidate candidate,
        IReadOnlyList<ILeaderJob> jobs,
        ElectionOptions options,
        SemaphoreSlim throttle,
        TimeProvider clock,
        IServiceScopeFactory? scopes = null,
        IReadOnlyDictionary<string, JobOverride>? overrides = null)
    {
        var (store, times, logger, migrator) =
            (candidate.Store, candidate.Context.Times, candidate.Context.Logger, candidate.JobClient.Migrator);
        var runtime = candidate.Context.Runtime;
        var runs = jobs.Select(job => new JobRun(
            job,
            store,
            candidate.Telemetry,
            clock,
            runtime.Threads,
            logger,
            overrides?.GetValueOrDefault(job.Name))
        {
            Scopes = scopes,
        }).ToList();
        runs.ForEach(run => run.Settings.LogWarnings(candidate.Election));
        var recorder = new TransitionRecorder(store, times, runtime.Clock, runtime.Threads, throttle, logger)
        {
            Labels = candidate.Context.Labels,
            IsNotifiedOfJobs = runs.Count > 0,
            HasWork = options.WhileLeading.Count > 0,
        };
        candidate.AddWork(recorder.StartAsync);
        var catalog = new JobCatalogWriter(
            migrator is null ? runs : [migrator.Job, .. runs], store, throttle, times.RetryPeriod, runtime.Clock);
        candidate.AddWork(catalog.StartAsync);
        if (migrator is not null)
            candidate.AddWork(new LeaderMigrations(candidate, migrator).StartAsync);
        if (runs.Count == 0)
            return;
        var leaderJobs = new LeaderJobs(runs, store, clock, times.RetryPeriod, logger)
        {
            OnJobsStarted = recorder.OnJobsStarted,
            CreatePoller = stopping =>
                new JobCommandPoller(candidate.Context, candidate.JobClient.Operator.Store, clock, stopping),
        };
        candidate.AddWork(migrator is null ? leaderJobs.RunAsync : async held =>
        {
            await migrator.Recorded.WaitAsync(held.Resigning);
            await leaderJobs.RunAsync(held);
        });
        candidate.JobClient.Jobs = leaderJobs;
    }
}
