using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>The base class of tests whose replicas migrate the tenants of a <see cref="TenantWorld"/>.</summary>
public abstract class TenantTests : SimulatedHostTests
{
    private protected static readonly TimeSpan LongTime = TimeSpan.FromMinutes(2);

    private protected TenantWorld Tenants => field ??= new(World.Clock);

    private protected static IEnumerable<string> Keys(int count) => Enumerable.Range(1, count).Select(i => $"t{i:00}");

    private protected static async Task<HealthReport> CheckHealthAsync(Replica replica) =>
        await replica.Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

    private protected static Task UntilAsync(Func<bool> condition, string description) =>
        Poll.UntilAsync(condition, description, within: LongTime);

    private protected Replica Create(string node, int schema, int maxBroken = 0) =>
        Create(node, election => Tenants.AddStep(election, schema, maxBroken));

    private protected Replica Create(
        string node,
        Action<ElectionBuilder> add,
        Action<ElectionOptions>? configure = null,
        IElectionStore? store = null)
    {
        return new(node, store ?? Store, add, options =>
        {
            options.LeaseDuration = Replica.DefaultLeaseDuration;
            configure?.Invoke(options);
        });
    }

    /// <summary>Starts a build and stops it again, so that the tenants and their records exist.</summary>
    private protected async Task DeployAsync(int schema)
    {
        await using (await Create("earlier", schema).StartAsync())
            Assert.All(Tenants.Catalog, tenant => Assert.Equal(schema, Tenants.Schemas[tenant.Key]));

        Tenants.Opened.Clear();
        Tenants.Applied.Clear();
    }
}
