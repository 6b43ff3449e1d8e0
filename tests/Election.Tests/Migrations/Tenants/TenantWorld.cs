using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Partitions;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>A catalog of tenants and their databases, whose schema is a number, in simulated time.</summary>
internal sealed class TenantWorld(TimeProvider clock)
{
    private readonly HashSet<string> _running = [];

    public List<PartitionKey> Catalog { get; } = [];

    public Dictionary<string, int> Schemas { get; } = [];

    public HashSet<string> Broken { get; } = [];

    /// <summary>The tenants whose server is unavailable.</summary>
    public HashSet<string> Down { get; } = [];

    /// <summary>Names a tenant's database, by which the other members know it.</summary>
    public Func<string, string> DatabaseOf { get; set; } = key => key;

    /// <summary>How long a tenant's migration takes, if not one second.</summary>
    public Dictionary<string, TimeSpan> Durations { get; } = [];

    public List<string> Opened { get; } = [];

    /// <summary>Each migration that has completed, as "key:schema".</summary>
    public List<string> Applied { get; } = [];

    public Exception? SourceError { get; set; }

    public TimeSpan SourceDelay { get; set; }

    public int SourceCalls { get; private set; }

    public int MostRunning { get; private set; }

    public bool HasOverlapped { get; private set; }

    public IReadOnlySet<string> Running => _running;

    private TimeProvider Clock => clock;

    public void SignUp(params IEnumerable<string> keys) => Catalog.AddRange(keys.Select(key => new PartitionKey(key)));

    public void Delete(string key)
    {
        Catalog.RemoveAll(tenant => tenant.Key == key);
        Schemas.Remove(key);
    }

    public async Task<IEnumerable<PartitionKey>> ListAsync(IServiceProvider services, CancellationToken token)
    {
        SourceCalls++;
        await Task.Delay(SourceDelay, Clock, token);
        return SourceError is null ? [.. Catalog] : throw SourceError;
    }

    public ElectionBuilder AddStep(ElectionBuilder election, int schema, int maxBroken = 0) =>
        election.AddMigrationStep(services => new TenantStep(
            "schema",
            $"{schema}",
            KeySource.OfTenants(services, ListAsync),
            key => new Database(this, DatabaseOf(key), schema),
            new() { MaxBrokenTenants = maxBroken }));

    private sealed class Database : ITenantDatabase, IMigrationStep
    {
        private readonly TenantWorld _world;
        private readonly string _key;
        private readonly int _schema;

        public Database(TenantWorld world, string key, int schema)
        {
            (_world, _key, _schema) = (world, key, schema);
            world.Opened.Add(key);
        }

        public IMigrationStep Step => this;

        public string Name => "schema";

        public string Version => $"{_schema}";

        public string? VersionedName => null;

        public string? SkipReason => null;

        private bool IsMigrated => _world.Down.Contains(_key)
            ? throw new SocketException()
            : _world.Schemas.GetValueOrDefault(_key) >= _schema;

        public Task<string> LocateAsync(CancellationToken cancellationToken) => Task.FromResult(_key);

        public Task<bool> IsUpToDateAsync(CancellationToken cancellationToken) => Task.FromResult(IsMigrated);

        public async Task RunAsync(JobContext context, CancellationToken cancellationToken)
        {
            if (IsMigrated)
                return;

            _world.HasOverlapped |= !_world._running.Add(_key);
            _world.MostRunning = Math.Max(_world.MostRunning, _world._running.Count);
            try
            {
                var isBroken = _world.Broken.Contains(_key);
                var duration = _world.Durations.GetValueOrDefault(_key, TimeSpan.FromSeconds(isBroken ? 0 : 1));
                await Task.Delay(duration, _world.Clock, cancellationToken);
                if (isBroken)
                    throw new InvalidDataException($"{_key} has a duplicate row");

                _world.Schemas[_key] = _schema;
                _world.Applied.Add($"{_key}:{_schema}");
            }
            finally
            {
                _world._running.Remove(_key);
            }
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
