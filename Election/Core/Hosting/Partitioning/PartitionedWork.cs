using System.Globalization;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>Validates the partitioned services and jobs of a host's election, and adds them to its candidate.</summary>
internal sealed class PartitionedWork(IServiceProvider services, Candidate candidate, IElectionStore store)
{
    private readonly List<(PartitionRegistration Registration, ILeaderJob Job)> _all =
    [
        .. services.GetKeyedServices<PartitionRegistration>(candidate.Election)
            .Select(registration => (registration, registration.CreateJob(services))),
    ];

    private readonly StoreCapabilities _capabilities = StoreCapabilities.Of(store);

    public IEnumerable<ILeaderJob> Jobs => _all.Select(work => work.Job);

    private long FixedCount => _all.Sum(work => (long?)work.Registration.Count ?? 0);

    private int KeySources => _all.Count(work => work.Registration.Count is null);

    /// <param name="overrides">The configuration of each job by name.</param>
    /// <exception cref="InvalidOperationException">An option is invalid, or the store cannot hold the work.</exception>
    public void AddToCandidate(IReadOnlyDictionary<string, JobOverride> overrides)
    {
        if (_all.Count == 0)
            return;
        if (FindProblems().ToList() is { Count: > 0 } problems)
        {
            throw new InvalidOperationException(
                $"Partitions of election '{candidate.Election}': {string.Join("; ", problems)}");
        }

        var rotation = 0;
        List<PartitionDefinition> definitions = [];
        foreach (var (registration, job) in _all)
        {
            definitions.Add(Define(registration, job, overrides[job.Name]) with { Rotation = rotation });
            rotation += registration.Count ?? 1;
        }

        candidate.JobClient.Partitions = new PartitionClient(candidate, definitions);
    }

    private IEnumerable<string> FindProblems()
    {
        foreach (var (registration, job) in _all)
        {
            if (registration.Count < 1)
                yield return Format($"the count of '{job.Name}' is {registration.Count}; allowed: at least 1");
            if (job is not ServiceJob && job.Schedule.IsWhileLeading)
                yield return $"the job '{job.Name}' has the schedule WhileLeading; add it as a partitioned service";
            if (registration.Options.Name is { } name && name != job.Name)
                yield return $"the job '{job.Name}' has the option Name '{name}'; allowed: none, or the job's name";
            foreach (var problem in registration.Options.Validate())
                yield return $"'{job.Name}': {problem}";
        }

        var (limit, names) = (_capabilities.MaxPartitions, string.Join(", ", Jobs.Select(job => $"'{job.Name}'")));
        if (limit == 0)
        {
            yield return $"the {store.Kind} store does not run partitioned services or jobs ({names}); " +
                "add them to an election on Redis, PostgreSQL, a SQL database or files";
        }
        else if (FixedCount + KeySources > limit)
        {
            yield return Format($"{names} need at least {FixedCount + KeySources} partitions in all; ") +
                Format($"allowed on the {store.Kind} store: at most {limit}");
        }

        static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
    }

    private PartitionDefinition Define(PartitionRegistration registration, ILeaderJob job, JobOverride configuration)
    {
        var (context, scopes) = (candidate.Context, services.GetRequiredService<IServiceScopeFactory>());
        var clock = _capabilities.JobClock ?? context.Clock;
        var run = new JobRun(
            job, context.Store, context.Telemetry, clock, context.Threads, context.Logger, configuration)
        {
            // A service and a job class create their own scope.
            Scopes = job is DelegateJob ? scopes : null,
        };
        run.Settings.LogWarnings(candidate.Election);
        return new PartitionDefinition(
            run, registration.Count ?? 0, registration.ListKeys is null ? null : ListAsync, registration.Options)
        {
            MaxKeys = (int)(_capabilities.MaxPartitions - FixedCount) / Math.Max(KeySources, 1),
            JobClock = clock,
        };

        async Task<IEnumerable<string>> ListAsync(CancellationToken cancellationToken)
        {
            await using var scope = scopes.CreateAsyncScope();
            // The result may be a query, which has to run before its scope is disposed.
            var keys = await registration.ListKeys(scope.ServiceProvider, cancellationToken);
            return keys?.Take(KeySource.MaxListed + 1).ToList()!;
        }
    }
}
