using System.Globalization;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Stores;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>Validates and defines the partitioned services and jobs of a host's election.</summary>
internal sealed class PartitionedWork(IServiceProvider services, Candidate candidate, IElectionStore store)
{
    private readonly List<(PartitionRegistration Registration, ILeaderJob? Job)> _all =
    [
        .. services.GetKeyedServices<PartitionRegistration>(candidate.Election)
            .Select(registration => (registration, registration.CreateJob?.Invoke(services))),
    ];

    private readonly StoreCapabilities _capabilities = StoreCapabilities.Of(store);

    public IEnumerable<ILeaderJob> Jobs => _all.Select(work => work.Job).OfType<ILeaderJob>();

    public IEnumerable<ServiceRegistration> Services =>
        _all.Select(work => work.Registration.Service).OfType<ServiceRegistration>();

    private long FixedCount => _all.Sum(work => (long?)work.Registration.Count ?? 0);

    private int KeySources => _all.Count(work => work.Registration.Count is null);

    /// <param name="clock">The clock by which jobs are due.</param>
    /// <exception cref="InvalidOperationException">An option is invalid, or the store cannot hold the work.</exception>
    public List<PartitionDefinition> Define(TimeProvider clock)
    {
        if (_all.Count > 0 && FindProblems().ToList() is { Count: > 0 } problems)
        {
            throw new InvalidOperationException(
                $"Partitions of election '{candidate.Election}': {string.Join("; ", problems)}");
        }

        var rotation = 0;
        List<PartitionDefinition> definitions = [];
        foreach (var (registration, job) in _all)
        {
            definitions.Add(Define(registration, job, clock) with { Rotation = rotation });
            rotation += registration.Count ?? 1;
        }

        return definitions;
    }

    private static string NameOf((PartitionRegistration Registration, ILeaderJob? Job) work) =>
        work.Job?.Name ?? work.Registration.Service!.Name;

    private IEnumerable<string> FindProblems()
    {
        foreach (var work in _all)
        {
            var (name, options) = (NameOf(work), work.Registration.Options);
            if (work.Registration.Count < 1)
                yield return Format($"the count of '{name}' is {work.Registration.Count}; allowed: at least 1");
            if (options.Name is { } other && other != name)
                yield return $"the job '{name}' has the option Name '{other}'; allowed: none, or the job's name";
            if (work.Job is not null && options.Retry is not null)
                yield return $"the job '{name}' has the option Retry; allowed: none, because a job has its own policy";
            if (work.Job is null && options.MaxConcurrentRuns is not null)
                yield return $"the service '{name}' has the option MaxConcurrentRuns; allowed: none. Use MaxPerNode";
            foreach (var problem in options.Validate())
                yield return $"'{name}': {problem}";
        }

        var (limit, names) = (_capabilities.MaxPartitions, string.Join(", ", _all.Select(w => $"'{NameOf(w)}'")));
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

    private PartitionDefinition Define(PartitionRegistration registration, ILeaderJob? job, TimeProvider clock)
    {
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        WorkDefinition work;
        if (job is null)
        {
            work = registration.Service!.Define(services);
        }
        else
        {
            work = new JobDefinition(job, candidate.Election, clock, candidate.Context.Logger)
            {
                // A job class creates its own scope.
                Scopes = job is DelegateJob ? scopes : null,
                RunLimit = new(registration.Options.MaxConcurrentRuns, clock),
            };
        }

        var listKeys = registration.ListKeys is { } source ? KeySource.InScope(services, source) : null;
        return new PartitionDefinition(work, registration.Count ?? 0, listKeys, registration.Options)
        {
            MaxKeys = (int)(_capabilities.MaxPartitions - FixedCount),
        };
    }
}
