using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Partitions;
using AspireElection.Stores.EntityFrameworkCore;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Hosting;

/// <summary>Adds the EF Core migrations of each tenant's database to an election's migrations.</summary>
public static class TenantMigrationsExtensions
{
    /// <summary>
    /// Adds a step to the <c>migrations</c> job that applies the pending migrations of a context to each tenant's
    /// database or schema, several at a time. A missing database is created.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Each tenant has the checks and timeouts of <see cref="DbContextElectionExtensions.AddMigrations"/>. The host
    /// starts when the tenants that existed at its start are migrated, and later ones are migrated within seconds. Call
    /// <see cref="ILeaderElection.EnsureMigratedAsync"/> at sign-up and before each request.
    /// </para>
    /// <para>
    /// The store records each tenant's success, so a restart opens no tenant's database and does not seed it again. The
    /// store must support partitions.
    /// </para>
    /// </remarks>
    /// <typeparam name="TContext">The tenants' context. It need not be registered with the host.</typeparam>
    /// <param name="election">The election builder.</param>
    /// <param name="tenants">
    /// Returns the keys of all tenants. It is called with a separate scope, after the earlier steps, and then every 5
    /// seconds. A key's times and pause do not matter.
    /// </param>
    /// <param name="createContext">
    /// Returns a new context for a key, given a separate scope. It is called concurrently, and several times for each
    /// migration. The context is disposed.
    /// </param>
    /// <param name="configure">Sets the step's options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder AddTenantMigrations<TContext>(
        this ElectionBuilder election,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> tenants,
        Func<IServiceProvider, string, TContext> createContext,
        Action<TenantMigrationOptions>? configure = null)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(tenants);
        ArgumentNullException.ThrowIfNull(createContext);
        var options = new TenantMigrationOptions();
        configure?.Invoke(options);
        var name = election.Election;
        return election.AddMigrationStep(services =>
        {
            var migrations = new DeployedMigrations(typeof(TContext));
            var pools = new TenantPools();
            var leaseDuration = CandidateFactory.GetOptions(services, name).LeaseDuration;
            var logger = CandidateFactory.CreateLogger(services);
            return new TenantStep(
                typeof(TContext).Name, migrations.Version, KeySource.OfTenants(services, tenants), Open, options)
            {
                CompareModel = key => CreateStep(key).ReportMismatch(),
            };

            ITenantDatabase Open(string key) =>
                new TenantContextDatabase(CreateStep(key), CreateScope(key), migrations, pools.Of(key));

            ContextMigrationStep CreateStep(string key) =>
                new(name, () => CreateScope(key), leaseDuration, BootClock.Instance, logger);

            ContextScope CreateScope(string key) => ContextScope.Create(services, scoped => createContext(scoped, key));
        });
    }

    /// <inheritdoc cref="AddTenantMigrations{TContext}(ElectionBuilder, Func{IServiceProvider, CancellationToken,
    /// Task{IEnumerable{PartitionKey}}}, Func{IServiceProvider, string, TContext}, Action{TenantMigrationOptions})"/>
    public static ElectionBuilder AddTenantMigrations<TContext>(
        this ElectionBuilder election,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> tenants,
        Func<IServiceProvider, string, TContext> createContext,
        Action<TenantMigrationOptions>? configure = null)
        where TContext : DbContext =>
        election.AddTenantMigrations(PartitionElectionExtensions.WithoutTimes(tenants), createContext, configure);
}
