using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>
/// Checks jobs and services when the host starts, on every node. Otherwise an error would first appear in a failover.
/// </summary>
internal static class JobValidation
{
    private const string Function = "a function";

    /// <exception cref="InvalidOperationException">
    /// A job or service is invalid. The message names every problem.
    /// </exception>
    public static void ThrowIfInvalid(
        string election,
        IReadOnlyList<ILeaderJob> jobs,
        IReadOnlyList<ServiceRegistration> hosted,
        IServiceProvider services)
    {
        List<(string Name, string Class)> all =
            [.. jobs.Select(job => (job.Name, ClassOf(job))), .. hosted.Select(s => (s.Name, s.Type.Name))];
        // Job state is stored by name, so a second job with the same name would inherit the success of the first.
        var problems = all.Where(work => !ElectionOptionsValidator.IsName(work.Name))
            .Select(work =>
                $"{(work.Class == Function ? "a job's name" : $"{work.Class}.Name")} is '{work.Name}'; " +
                $"allowed: {ElectionOptionsValidator.NameRule}")
            .Concat(all.GroupBy(work => work.Name, work => work.Class).Where(same => same.Count() > 1)
                .Select(same => DescribeDuplicate(same.Key, same, hosted)))
            .Concat(services.GetKeyedServices<ServicesInHost>(election).SelectMany(group => group.Problems))
            .Concat(jobs.OfType<ScopedJob>().SelectMany(job => job.Problems))
            .Concat(jobs.Select(ValidateSchedule).Concat(hosted.Select(s => s.Validate(services))).OfType<string>())
            .ToList();
        if (problems.Count > 0)
            throw new InvalidOperationException($"Jobs of election '{election}': {string.Join("; ", problems)}");
    }

    private static string DescribeDuplicate(
        string name, IEnumerable<string> classes, IReadOnlyList<ServiceRegistration> hosted)
    {
        var problem = $"'{name}' is the name of {string.Join(" and ", classes)}; job names must be unique";
        if (!hosted.Any(service => service.Name == name))
            return problem;

        // A service is named after its class by default, so the application's code may have no name to change.
        return $"{problem}, so give each service its own, as in AddHostedService<T>(name: \"orders\") or with " +
            "PartitionOptions.Name";
    }

    /// <summary>Returns the name of the application's class, even if the library wraps it.</summary>
    private static string ClassOf(ILeaderJob job) => job switch
    {
        DelegateJob => Function,
        ScopedJob scoped => scoped.Class.Name,
        _ => job.GetType().Name,
    };

    private static string? ValidateSchedule(ILeaderJob job)
    {
        try
        {
            return job.Schedule is null ? $"{ClassOf(job)}.{nameof(job.Schedule)} is null" : null;
        }
        catch (ArgumentException invalid)
        {
            return $"{ClassOf(job)}.{nameof(job.Schedule)}: {invalid.Message.ReplaceLineEndings(" ")}";
        }
    }
}
