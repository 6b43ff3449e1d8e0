using System.Diagnostics.CodeAnalysis;
using AspireElection.Jobs;
using AspireElection.Partitions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using JobFunction = System.Func<
    AspireElection.Jobs.JobContext, System.Threading.CancellationToken, System.Threading.Tasks.Task>;
using KeyFunction = System.Func<
    System.IServiceProvider,
    System.Threading.CancellationToken,
    System.Threading.Tasks.Task<System.Collections.Generic.IEnumerable<AspireElection.Partitions.PartitionKey>>>;

namespace AspireElection.Hosting;

/// <summary>Extension methods for adding work that is spread over the nodes of an election.</summary>
/// <remarks>
/// If a name or an option is invalid, a dependency is missing, or the store cannot hold the partitions, the host fails
/// to start with an <see cref="InvalidOperationException"/>.
/// </remarks>
public static partial class PartitionElectionExtensions
{
    /// <summary>
    /// Adds a hosted service with one instance and scope for each of a fixed number of partitions.
    /// The partitions are spread evenly over the nodes, and each has one owner at a time.
    /// </summary>
    /// <remarks>
    /// An instance is stopped and disposed before the next owner starts
    /// one. An instance that throws is restarted as <see cref="PartitionOptions.Retry"/> specifies.
    /// </remarks>
    /// <typeparam name="TService">The service. It can take a <see cref="PartitionContext"/>.</typeparam>
    /// <param name="builder">The election.</param>
    /// <param name="count">The number of partitions, at least 1. It must be the same in every build.</param>
    /// <param name="configure">Configures the options.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedService<
        [DynamicallyAccessedMembers(ServiceGraph.Constructors)] TService>(
        this ElectionBuilder builder,
        int count,
        Action<PartitionOptions>? configure = null)
        where TService : class, IHostedService =>
        AddService<TService>(builder, count, null, configure);

    /// <summary>
    /// Adds a hosted service with one instance and scope for each key that the application returns.
    /// The partitions are spread evenly over the nodes, and each has one owner at a time.
    /// </summary>
    /// <remarks>
    /// An instance is stopped and disposed before the next owner starts
    /// one. An instance that throws is restarted as <see cref="PartitionOptions.Retry"/> specifies.
    /// </remarks>
    /// <typeparam name="TService">The service. It can take a <see cref="PartitionContext"/>.</typeparam>
    /// <param name="builder">The election.</param>
    /// <param name="keys">
    /// Returns the current keys, each of up to 1,024 characters. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="configure">Configures the options.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedService<
        [DynamicallyAccessedMembers(ServiceGraph.Constructors)] TService>(
        this ElectionBuilder builder,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> keys,
        Action<PartitionOptions>? configure = null)
        where TService : class, IHostedService =>
        AddService<TService>(builder, null, WithoutTimes(keys), configure);

    /// <summary>
    /// Adds a job that runs on its schedule once for each of a fixed number of partitions, on that
    /// partition's owner. <see cref="JobContext.Partition"/> identifies the partition.
    /// </summary>
    /// <typeparam name="TJob">
    /// The job. It is resolved from a new scope for each run, or created by its constructor if it is not registered.
    /// The runs of all partitions on a node share a singleton, also concurrently.
    /// </typeparam>
    /// <param name="builder">The election.</param>
    /// <param name="count">The number of partitions, at least 1. It must be the same in every build.</param>
    /// <param name="configure">Configures the options.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedJob<
        [DynamicallyAccessedMembers(ServiceGraph.Constructors)] TJob>(
        this ElectionBuilder builder,
        int count,
        Action<PartitionOptions>? configure = null)
        where TJob : class, ILeaderJob =>
        AddJob<TJob>(builder, count, null, configure);

    /// <summary>
    /// Adds a job that runs on its schedule once for each key that the application returns, on that
    /// partition's owner. <see cref="JobContext.Partition"/> identifies the partition.
    /// </summary>
    /// <typeparam name="TJob">
    /// The job. It is resolved from a new scope for each run, or created by its constructor if it is not registered.
    /// The runs of all partitions on a node share a singleton, also concurrently.
    /// </typeparam>
    /// <param name="builder">The election.</param>
    /// <param name="keys">
    /// Returns the current keys, each of up to 1,024 characters. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="configure">Configures the options.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedJob<
        [DynamicallyAccessedMembers(ServiceGraph.Constructors)] TJob>(
        this ElectionBuilder builder,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> keys,
        Action<PartitionOptions>? configure = null)
        where TJob : class, ILeaderJob =>
        AddJob<TJob>(builder, null, WithoutTimes(keys), configure);

    /// <summary>
    /// Adds a function that runs on a schedule once for each of a fixed number of partitions, on that
    /// partition's owner. Each run has a separate scope, which <see cref="JobContext.Services"/> provides.
    /// </summary>
    /// <param name="builder">The election.</param>
    /// <param name="name">The name of the job: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="schedule">When the job runs. The setting <c>Jobs:{name}:Schedule</c> overrides it.</param>
    /// <param name="count">The number of partitions, at least 1. It must be the same in every build.</param>
    /// <param name="run">Runs the job once for <see cref="JobContext.Partition"/>.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="retry">The retry policy and time limit. The default is <see cref="JobRetry.Default"/>.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedJob(
        this ElectionBuilder builder,
        string name,
        JobSchedule schedule,
        int count,
        Func<JobContext, CancellationToken, Task> run,
        Action<PartitionOptions>? configure = null,
        JobRetry? retry = null) =>
        Add(builder, CreateJob(name, schedule, run, retry), count, null, configure);

    /// <summary>
    /// Adds a function that runs on a schedule once for each key that the application returns, on that
    /// partition's owner. Each run has a separate scope, which <see cref="JobContext.Services"/> provides.
    /// </summary>
    /// <param name="builder">The election.</param>
    /// <param name="name">The name of the job: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="schedule">When the job runs. The setting <c>Jobs:{name}:Schedule</c> overrides it.</param>
    /// <param name="keys">
    /// Returns the current keys, each of up to 1,024 characters. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="run">Runs the job once for <see cref="JobContext.Partition"/>.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="retry">The retry policy and time limit. The default is <see cref="JobRetry.Default"/>.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedJob(
        this ElectionBuilder builder,
        string name,
        JobSchedule schedule,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> keys,
        Func<JobContext, CancellationToken, Task> run,
        Action<PartitionOptions>? configure = null,
        JobRetry? retry = null) =>
        Add(
            builder,
            CreateJob(name, schedule, run, retry),
            null,
            WithoutTimes(keys),
            configure);

    /// <summary>
    /// Adds a function that returns a <see cref="JobOutcome"/>, and runs on a schedule once for each fixed partition,
    /// on that partition's owner. Each run has a separate scope, which <see cref="JobContext.Services"/> provides.
    /// </summary>
    /// <param name="builder">The election.</param>
    /// <param name="name">The name of the job: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="schedule">When the job runs. The setting <c>Jobs:{name}:Schedule</c> overrides it.</param>
    /// <param name="count">The number of partitions, at least 1. It must be the same in every build.</param>
    /// <param name="run">Runs the job once for <see cref="JobContext.Partition"/>.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="retry">The retry policy and time limit. The default is <see cref="JobRetry.Default"/>.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedJob(
        this ElectionBuilder builder,
        string name,
        JobSchedule schedule,
        int count,
        Func<JobContext, CancellationToken, Task<JobOutcome>> run,
        Action<PartitionOptions>? configure = null,
        JobRetry? retry = null) =>
        builder.AddPartitionedJob(name, schedule, count, (JobFunction)run, configure, retry);

    /// <summary>
    /// Adds a function that returns a <see cref="JobOutcome"/>, and runs on a schedule once for each key,
    /// on that partition's owner. Each run has a separate scope, which <see cref="JobContext.Services"/> provides.
    /// </summary>
    /// <param name="builder">The election.</param>
    /// <param name="name">The name of the job: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="schedule">When the job runs. The setting <c>Jobs:{name}:Schedule</c> overrides it.</param>
    /// <param name="keys">
    /// Returns the current keys, each of up to 1,024 characters. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="run">Runs the job once for <see cref="JobContext.Partition"/>.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="retry">The retry policy and time limit. The default is <see cref="JobRetry.Default"/>.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddPartitionedJob(
        this ElectionBuilder builder,
        string name,
        JobSchedule schedule,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> keys,
        Func<JobContext, CancellationToken, Task<JobOutcome>> run,
        Action<PartitionOptions>? configure = null,
        JobRetry? retry = null) =>
        builder.AddPartitionedJob(name, schedule, keys, (JobFunction)run, configure, retry);

    private static ElectionBuilder AddService<[DynamicallyAccessedMembers(ServiceGraph.Constructors)] TService>(
        ElectionBuilder builder, int? count, KeyFunction? keys, Action<PartitionOptions>? configure) =>
        Add(builder, null, count, keys, configure, options =>
            builder.Describe<TService>(options.Name) with
            {
                IgnoresSingleton = true,
                Retry = options.Retry,
                // Partitions move too often for each move to end the process.
                StartsOncePerProcess = false,
            });

    private static ElectionBuilder AddJob<[DynamicallyAccessedMembers(ServiceGraph.Constructors)] TJob>(
        ElectionBuilder builder, int? count, KeyFunction? keys, Action<PartitionOptions>? configure)
        where TJob : class, ILeaderJob =>
        Add(builder, ScopedJob.OfClass<TJob>, count, keys, configure);

    internal static KeyFunction WithoutTimes(Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return async (services, token) => (await keys(services, token))?.Select(key => new PartitionKey(key))!;
    }

    private static Func<IServiceProvider, ILeaderJob> CreateJob(
        string name, JobSchedule schedule, Func<JobContext, CancellationToken, Task> run, JobRetry? retry)
    {
        var job = DelegateJob.Adapt(name, schedule, run, retry);
        return _ => job;
    }

    private static ElectionBuilder Add(
        ElectionBuilder builder,
        Func<IServiceProvider, ILeaderJob>? createJob,
        int? count,
        KeyFunction? keys,
        Action<PartitionOptions>? configure,
        Func<PartitionOptions, ServiceRegistration>? describeService = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new PartitionOptions();
        configure?.Invoke(options);
        builder.Services.TryAddScoped<PartitionScope>();
        builder.Services.TryAddScoped(static scope => scope.GetRequiredService<PartitionScope>().Partition);
        builder.Services.AddKeyedSingleton(
            builder.Election,
            new PartitionRegistration(count, keys, options, createJob, describeService?.Invoke(options)));
        return builder;
    }
}
