using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>An election that is being added to a host: it still needs a store, and may get jobs.</summary>
public sealed class ElectionBuilder
{
    internal ElectionBuilder(string election, IServiceCollection services)
    {
        Election = election;
        Services = services;
    }

    /// <summary>The election's name.</summary>
    public string Election { get; }

    /// <summary>The host's services.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Where the election lives. Each election has one store; the last one named counts.</summary>
    public ElectionBuilder UseStore(Func<IServiceProvider, IElectionStore> store)
    {
        Services.AddKeyedSingleton(Election, (services, _) => store(services));
        return this;
    }

    /// <summary>The same with an existing store, which is not disposed with the host.</summary>
    public ElectionBuilder UseStore(IElectionStore store)
    {
        Services.AddKeyedSingleton(Election, store);
        return this;
    }

    /// <summary>Adds a job that runs on the leader only. Jobs that run once do so in the order in which they were added, each after the previous one has succeeded.</summary>
    /// <remarks>An invalid or duplicate <see cref="ILeaderJob.Name"/>, or an invalid schedule, fails the start of the host with an <see cref="InvalidOperationException"/>.</remarks>
    /// <typeparam name="TJob">
    /// The job, which is created once. If it needs a scoped service such as a <c>DbContext</c>, or a transient one that takes <see cref="IServiceProvider"/> such as a
    /// mediator, it is re-created in a separate scope for each run, and every 2 s on the leader to read its schedule.
    /// </typeparam>
    public ElectionBuilder AddLeaderJob<TJob>()
        where TJob : class, ILeaderJob
    {
        Services.AddKeyedSingleton<ILeaderJob>(Election, (services, _) => new ServiceGraph(Services, services).NeedsScope(typeof(TJob))
            ? new ScopedJob<TJob>(services.GetRequiredService<IServiceScopeFactory>())
            : ActivatorUtilities.CreateInstance<TJob>(services));
        return this;
    }

    /// <summary>
    /// Adds a hosted service that runs on the leader only, with the lifecycle calls, tokens and order of the generic host. It is created in a separate scope and
    /// started when this node becomes leader, and stopped within <see cref="ElectionOptions.DrainLimit"/> and disposed before the next leader begins.
    /// </summary>
    /// <remarks>
    /// A service whose <c>ExecuteAsync</c> returns stays alive until the leadership ends. One that throws is restarted after a pause that doubles from 1 s to 5 minutes.
    /// If the service is also registered as a singleton, that instance runs in every term, and the host disposes it.
    /// A missing dependency fails the start of the host with an <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <param name="name">Its name on the election page and in telemetry, 1–128 characters of <c>A-Z a-z 0-9 . _ -</c>. Default: the name of its class.</param>
    /// <typeparam name="TService">The service. Adding it twice under one name has no effect.</typeparam>
    public ElectionBuilder AddHostedService<TService>(string? name = null)
        where TService : class, IHostedService
    {
        var registration = new ServiceRegistration(name ?? NameOf<TService>(), typeof(TService), null, RestartsAfterReturn: false);
        return Registered<ServiceRegistration>().Contains(registration) ? this : AddService(registration);
    }

    /// <summary>Adds a hosted service that a factory creates, and that runs on the leader only, with the lifecycle calls, tokens and order of the generic host.</summary>
    /// <remarks>A service whose <c>ExecuteAsync</c> returns stays alive until the leadership ends. One that throws is restarted after a pause that doubles from 1 s to 5 minutes.</remarks>
    /// <param name="factory">Called for each start, with the services of a separate scope. The result is disposed after it has stopped, unless it is a registered singleton.</param>
    /// <param name="name">Its name on the election page and in telemetry, 1–128 characters of <c>A-Z a-z 0-9 . _ -</c>. Default: the name of <typeparamref name="TService"/>.</param>
    /// <typeparam name="TService">The service.</typeparam>
    /// <exception cref="ArgumentNullException"><paramref name="factory"/> is null.</exception>
    public ElectionBuilder AddHostedService<TService>(Func<IServiceProvider, TService> factory, string? name = null)
        where TService : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(factory);
        return AddService(new ServiceRegistration(name ?? NameOf<TService>(), typeof(TService), factory, RestartsAfterReturn: false));
    }

    /// <summary>
    /// Adds a hosted service that runs on the leader only, and restarts it whenever its <c>ExecuteAsync</c> returns.
    /// Otherwise it behaves like <see cref="AddHostedService{TService}(string)"/>, which suits most services better.
    /// </summary>
    /// <param name="name">Its name on the election page and in telemetry, 1–128 characters of <c>A-Z a-z 0-9 . _ -</c>. Default: the name of its class.</param>
    /// <typeparam name="TService">The service.</typeparam>
    public ElectionBuilder AddLeaderService<TService>(string? name = null)
        where TService : class, IHostedService =>
        AddService(new ServiceRegistration(name ?? NameOf<TService>(), typeof(TService), null, RestartsAfterReturn: true));

    /// <summary>
    /// Adds a step to the job <c>migrations</c>: <c>AddMigrations&lt;ShopContext&gt;((db, stop) => db.Database.MigrateAsync(stop))</c>. Steps run in the order in
    /// which they were added, on one node at a time, and before the build's other work.
    /// </summary>
    /// <remarks>A node migrates when it calls <see cref="Candidate.WaitForJobAsync"/>, or else when it first becomes leader. A failure is retried after a pause that doubles from 1 s to 30 s.</remarks>
    /// <param name="migrate">Must be idempotent. It is called on every start, and must apply only what the database lacks.</param>
    /// <param name="version">If set, the step is skipped once this version has succeeded, even if the database is replaced. Default: none.</param>
    /// <typeparam name="TService">A service of the host, resolved from a separate scope.</typeparam>
    /// <exception cref="ArgumentNullException"><paramref name="migrate"/> is null.</exception>
    public ElectionBuilder AddMigrations<TService>(Func<TService, CancellationToken, Task> migrate, string? version = null)
        where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(migrate);
        return AddMigrationStep(services => new ServiceMigrationStep<TService>(services.GetRequiredService<IServiceScopeFactory>(), migrate, version));
    }

    internal ElectionBuilder AddMigrationStep(Func<IServiceProvider, IMigrationStep> step)
    {
        var election = Election;
        if (!Registrations<IMigrationStep>().Any())
            Services.AddKeyedSingleton<ILeaderJob>(election, (services, _) => new MigrationJob([.. services.GetKeyedServices<IMigrationStep>(election)]));
        Services.AddKeyedSingleton(election, (services, _) => step(services));
        return this;
    }

    /// <summary>The name of a generic class has a backtick, which a job's name does not allow.</summary>
    private static string NameOf<TService>() => typeof(TService).Name.Replace('`', '-');

    private ElectionBuilder AddService(ServiceRegistration registration)
    {
        var position = Registered<ServiceRegistration>().Count();
        Services.AddKeyedSingleton(Election, registration);
        Services.TryAddKeyedSingleton(Election, (services, _) => new HostedServices(
            [.. Registered<ServiceRegistration>()],
            new ServiceGraph(Services, services),
            services.GetRequiredService<IServiceScopeFactory>(),
            services.GetRequiredService<IOptions<HostOptions>>().Value,
            CandidateFactory.OptionsOf(services, Election).DrainLimit,
            BootClock.Instance,
            CandidateFactory.LoggerOf(services)));
        Services.AddKeyedSingleton<ILeaderJob>(Election, (services, _) => new ServiceJob(services.GetRequiredKeyedService<HostedServices>(Election), position));
        return this;
    }

    private IEnumerable<ServiceDescriptor> Registrations<T>() => Services.Where(r => r.ServiceType == typeof(T) && Equals(r.ServiceKey, Election));

    private IEnumerable<T> Registered<T>() => Registrations<T>().Select(r => (T)r.KeyedImplementationInstance!);
}
