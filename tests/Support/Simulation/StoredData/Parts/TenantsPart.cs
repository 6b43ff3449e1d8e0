using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Partitions;

namespace AspireElection.Tests.StoredData.Parts;

/// <summary>The records of two migrated tenants. The first leader's source also returns a third.</summary>
internal sealed class TenantsPart : FixturePart
{
    private const string NewTenant = "new";

    public override void Add(FixtureNode node, ElectionBuilder election)
    {
        List<PartitionKey> keys = [new("acme"), new("zoë")];
        if (node is { Id: FixtureNode.Current, IsStandby: false })
            keys.Add(new(NewTenant));

        election.AddMigrationStep(_ => new TenantStep(
            "tenants", "1", _ => Task.FromResult(keys.AsEnumerable()), key => new Database(node, key), new()));
    }

    public override Task RecordAsync(FixtureNode leader) => leader.Election.WaitForJobAsync("migrations");

    public override IEnumerable<string> GetPendingRuns(FixtureHeader recorded) => [$"tenant {NewTenant}"];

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
