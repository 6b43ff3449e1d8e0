using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Postgres.Successors;

/// <summary>Base class for tests that replace the server or its tables under hosts with default options.</summary>
public abstract class SuccessorFacts : DedicatedServerFacts
{
    private readonly List<Replica> _replicas = [];

    /// <summary>The terms in which <see cref="AddService"/>'s service is running, on all hosts.</summary>
    protected ConcurrentDictionary<Term, bool> Serving { get; } = new();

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_replicas.Select(StopAsync));
        await base.DisposeAsync();
    }

    private protected async Task<Replica> StartAsync(
        string node, Action<ElectionBuilder> add, string? connectionString = null)
    {
        var replica = new Replica(node, CreateStore(connectionString), add, options =>
        {
            options.LeaseDuration = Replica.DefaultLeaseDuration;
            options.RetryPeriod = null;
        });
        _replicas.Add(replica);
        return await replica.StartAsync();
    }

    /// <summary>Starts a host, and waits until its service runs.</summary>
    private protected async Task<Replica> LeadAsync(string node, string? connectionString = null)
    {
        var replica = await StartAsync(node, AddService, connectionString);
        await UntilAsync(() => Serving.Keys.Any(term => term.Candidate == replica.Node.Id), $"{node} leads");
        return replica;
    }

    /// <summary>Adds a hosted service that writes nothing.</summary>
    protected void AddService(ElectionBuilder election)
    {
        election.Services.AddSingleton(Serving);
        election.AddHostedService<IdleService>(options => options.StartsOncePerProcess = false);
    }

    /// <summary>Creates a schema, and returns a connection string whose tables are in it.</summary>
    protected async Task<string> CreateSchemaAsync(string schema)
    {
        await Server.QueryAsync($"CREATE SCHEMA {schema}");
        return $"{Server.ConnectionString};Search Path={schema}";
    }

    /// <summary>Replaces the rows of the nodes' tables in one transaction, as the restore of a dump does.</summary>
    /// <remarks>If that deadlocks with a node, the node's statement is the one that fails.</remarks>
    protected Task RestoreFromAsync(string schema) => Server.QueryAsync($"""
        SET deadlock_timeout = '1min';
        DO $$
        DECLARE copied name;
        BEGIN
            FOR copied IN SELECT tablename FROM pg_tables WHERE schemaname = '{schema}' LOOP
                EXECUTE format('TRUNCATE public.%I', copied);
                EXECUTE format('INSERT INTO public.%1$I OVERRIDING SYSTEM VALUE TABLE {schema}.%1$I', copied);
            END LOOP;
        END $$
        """);

    protected Task UntilAsync(Func<bool> condition, string description) =>
        UntilAsync(() => Task.FromResult(condition()), description);

    protected Task UntilAsync(Func<Task<bool>> condition, string description) => Wait.UntilAsync(
        condition,
        description,
        () => string.Join('\n', _replicas.SelectMany(replica => replica.Log.TakeLast(10))),
        within: TimeSpan.FromMinutes(2));

    private protected async Task RemoveAsync(Replica replica)
    {
        _replicas.Remove(replica);
        await StopAsync(replica);
    }

    private static async Task StopAsync(Replica replica)
    {
        await replica.Host.StopAsync();
        await replica.DisposeAsync();
    }

    private sealed class IdleService(ILeaderElection election, ConcurrentDictionary<Term, bool> serving)
        : IHostedService
    {
        private readonly Term _term = election.Leadership!.Term;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            serving[_term] = true;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            serving.TryRemove(_term, out _);
            return Task.CompletedTask;
        }
    }
}
