using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using AspireElection.Jobs;
using AspireElection.Partitions;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Hosting;

// The work whose keys are records. A key source that fits both kinds, such as one that only throws, returns strings.
public static partial class PartitionElectionExtensions
{
    /// <summary>
    /// Adds a hosted service with one instance and scope for each key that the application returns. An instance runs
    /// between its key's beginning and its end, unless the key is paused.
    /// </summary>
    /// <typeparam name="TService">The service. It can take a <see cref="PartitionContext"/>.</typeparam>
    /// <param name="builder">The election.</param>
    /// <param name="keys">
    /// Returns the current keys. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="configure">Configures the options.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder AddPartitionedService<
        [DynamicallyAccessedMembers(ServiceGraph.Constructors)] TService>(
        this ElectionBuilder builder,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> keys,
        Action<PartitionOptions>? configure = null)
        where TService : class, IHostedService =>
        AddService<TService>(builder, null, keys ?? throw new ArgumentNullException(nameof(keys)), configure);

    /// <summary>
    /// Adds a job class that runs on its schedule once for each returned key, between that key's beginning and its end.
    /// </summary>
    /// <typeparam name="TJob">The job. Each run resolves it from a new scope.</typeparam>
    /// <param name="builder">The election.</param>
    /// <param name="keys">
    /// Returns the current keys with their times. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="configure">Configures the options.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder AddPartitionedJob<[DynamicallyAccessedMembers(ServiceGraph.Constructors)] TJob>(
        this ElectionBuilder builder,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> keys,
        Action<PartitionOptions>? configure = null)
        where TJob : class, ILeaderJob =>
        AddJob<TJob>(builder, null, keys ?? throw new ArgumentNullException(nameof(keys)), configure);

    /// <summary>
    /// Adds a function that runs on a schedule once for each returned key, between that key's beginning and its end.
    /// Each run has a separate scope, which <see cref="JobContext.Services"/> provides.
    /// </summary>
    /// <param name="builder">The election.</param>
    /// <param name="name">The name of the job: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="schedule">When the job runs. The setting <c>Jobs:{name}:Schedule</c> overrides it.</param>
    /// <param name="keys">
    /// Returns the current keys with their times. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="run">Runs the job once for <see cref="JobContext.Partition"/>.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="retry">The retry policy and time limit. The default is <see cref="JobRetry.Default"/>.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder AddPartitionedJob(
        this ElectionBuilder builder,
        string name,
        JobSchedule schedule,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> keys,
        Func<JobContext, CancellationToken, Task> run,
        Action<PartitionOptions>? configure = null,
        JobRetry? retry = null)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return Add(builder, CreateJob(name, schedule, run, retry), null, keys, configure);
    }

    /// <summary>
    /// Adds a function that returns a <see cref="JobOutcome"/>, and runs on a schedule once for each returned key,
    /// between that key's beginning and its end.
    /// </summary>
    /// <param name="builder">The election.</param>
    /// <param name="name">The name of the job: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="schedule">When the job runs. The setting <c>Jobs:{name}:Schedule</c> overrides it.</param>
    /// <param name="keys">
    /// Returns the current keys with their times. One node calls it in a separate scope, once per
    /// <see cref="PartitionOptions.KeyRefreshPeriod"/>. If it throws or takes more than 30 s, the keys stay unchanged.
    /// </param>
    /// <param name="run">Runs the job once for <see cref="JobContext.Partition"/>.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="retry">The retry policy and time limit. The default is <see cref="JobRetry.Default"/>.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder AddPartitionedJob(
        this ElectionBuilder builder,
        string name,
        JobSchedule schedule,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> keys,
        Func<JobContext, CancellationToken, Task<JobOutcome>> run,
        Action<PartitionOptions>? configure = null,
        JobRetry? retry = null) =>
        builder.AddPartitionedJob(
            name, schedule, keys, (Func<JobContext, CancellationToken, Task>)run, configure, retry);
}
