using AspireElection.History;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Creates the candidate of an election from a host's services.</summary>
internal static class CandidateFactory
{
    public static ILogger CreateLogger(IServiceProvider services) =>
        services.GetService<ILoggerFactory>()?.CreateLogger("AspireElection.Election") ?? NullLogger.Instance;

    public static ElectionOptions GetOptions(IServiceProvider services, string election) =>
        services.GetRequiredService<IOptionsMonitor<ElectionOptions>>().Get(election);

    public static Candidate Create(IServiceProvider services, string election)
    {
        var (options, logger) = (GetOptions(services, election), CreateLogger(services));
        var runtime = ElectionRuntime.Of(services);
        // At build time the store and the jobs may lack their connection strings.
        if (BuildTool.IsRunning)
            return new Candidate(election, new InProcessStore(runtime.Clock), options, logger, runtime);
        var store = services.GetKeyedService<IElectionStore>(election)
            ?? throw new InvalidOperationException(
                $"Election '{election}' has no store: add one, such as .UseRedis() or .UseFile(folder).");
        var candidate = new Candidate(
            election, services.GetKeyedService<StoreWrapper>(election)?.Wrap(store) ?? store, options, logger, runtime);
        candidate.JobClient.Startup = new HostStartup(
            services.GetService<IHostApplicationLifetime>(),
            StoreCapabilities.Of(store).NeedsListener,
            runtime.Clock);
        candidate.JobClient.Preparation = new(() =>
        {
            AddWork(services, candidate, store, options);
            return true;
        });
        services.GetRequiredService<WarmUp>().Register(options);
        services.GetRequiredService<ConfigurationWatcher>().Watch(candidate);
        return candidate;
    }

    private static void AddWork(
        IServiceProvider services, Candidate candidate, IElectionStore store, ElectionOptions options)
    {
        var election = candidate.Election;
        var jobs = services.GetKeyedServices<ILeaderJob>(election).ToList();
        var partitioned = new PartitionedWork(services, candidate, store);
        List<ILeaderJob> all = [.. jobs, .. partitioned.Jobs];
        JobValidation.ThrowIfInvalid(election, all);
        var overrides = JobConfiguration.Read(
            services.GetService<IConfiguration>(), election, all.Select(job => (job, job.Schedule)));
        partitioned.AddToCandidate(overrides);
        if (all.Count > 0)
            services.GetRequiredService<CandidateDisposal>().Candidate = candidate;
        // Migrations that have no database need no lease: the leader reports them as skipped, like any other job.
        if (jobs.OfType<MigrationJob>().SingleOrDefault() is { SkipReason: null } migrations)
        {
            jobs.Remove(migrations);
            var name = MigrationElection.NameOf(
                election, isTaken: name => services.GetServices<ElectionName>().Any(other => other.Value == name));
            candidate.JobClient.Migrator = new Migrator(
                candidate, migrations, new MigrationElection(name, candidate, options), store as IDatabaseStore);
        }

        var throttle = services.GetRequiredKeyedService<SemaphoreSlim>(nameof(TransitionRecorder));
        LeaderWork.AddTo(
            candidate,
            jobs,
            options,
            throttle,
            StoreCapabilities.Of(store).JobClock ?? candidate.Context.Clock,
            services.GetRequiredService<IServiceScopeFactory>(),
            overrides);
    }
}
