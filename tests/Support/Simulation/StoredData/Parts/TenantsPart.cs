using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The records of two migrated tenants. A build that did not recognize them would migrate again.</summary>
internal sealed class TenantsPart : FixturePart
{
    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        IReadOnlySet<string> keys = new HashSet<string> { "acme", "zoë" };
        election.AddMigrationStep(_ => new TenantStep(
            "tenants", "1", (_, _, _) => Task.FromResult(keys), key => new Database(node, key), new()));
    }

    public override Task RecordAsync(FixtureNode leader) => leader.Election.WaitForJobAsync("migrations");

    /// <summary>Its step runs whenever the tenant has no record.</summary>
    private sealed class Database(FixtureNode node, string key) : ITenantDatabase, IMigrationStep
    {
        public IMigrationStep Step => this;

        public string Name => "tenants";

        public string Version => "1";

        public string? VersionedName => null;

        public string? SkipReason => null;

        public Task<string> LocateAsync(CancellationToken cancellationToken) => Task.FromResult(key);

        public Task<bool> IsUpToDateAsync(CancellationToken cancellationToken) => Task.FromResult(true);

        public Task RunAsync(JobContext context, CancellationToken cancellationToken)
        {
            node.AddRun($"tenant {key}");
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
