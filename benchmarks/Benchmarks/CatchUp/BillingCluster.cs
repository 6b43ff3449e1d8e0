using System.Diagnostics;
using Npgsql;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>Three nodes of one library on their own database.</summary>
internal sealed class BillingCluster(string library, BillingPlan plan, string connection) : IAsyncDisposable
{
    private const int NodeCount = 3;

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(10);

    private readonly List<BillerProcess> _nodes = [];
    private readonly NpgsqlDataSource _database = NpgsqlDataSource.Create(connection);

    public string Library => library;

    public BillerProcess FirstNode => _nodes[0];

    /// <summary>Stores the schedules from a process that then exits, which begins the outage.</summary>
    public async Task PrepareAsync()
    {
        await using var node = new BillerProcess(library, plan, connection);
        await node.WaitUntilReadyAsync();
        await node.ExecuteAsync(BillerCommand.Prepare);
        if (DateTimeOffset.UtcNow >= plan.FirstNight)
            throw new TimeoutException($"{library} had not stored its tenants before the first night");
    }

    /// <summary>Starts new processes, and returns the timestamp at which it sent their start command.</summary>
    public async Task<long> StartAsync()
    {
        for (var i = 0; i < NodeCount; i++)
            _nodes.Add(new BillerProcess(library, plan, connection));

        await Task.WhenAll(_nodes.Select(node => node.WaitUntilReadyAsync()));
        var startedAt = Stopwatch.GetTimestamp();
        await Task.WhenAll(_nodes.Select(node => node.ExecuteAsync(BillerCommand.Start)));
        return startedAt;
    }

    /// <summary>Ends the outage, and returns the time until every invoice exists.</summary>
    public async Task<TimeSpan> CatchUpAsync(CancellationToken stop)
    {
        var startedAt = await StartAsync();
        var expected = plan.TenantCount * BillingPlan.Nights;
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await CountAsync("*") is var written && written < expected)
        {
            if (Stopwatch.GetElapsedTime(startedAt) > s_limit)
                throw new TimeoutException($"{library} wrote {written} of {expected} invoices");

            await polls.WaitForNextTickAsync(stop);
        }

        var duration = Stopwatch.GetElapsedTime(startedAt);
        if (await CountAsync("DISTINCT (tenant, night)") != expected || await CountAsync("*") != expected)
            throw new InvalidOperationException($"{library} billed a tenant twice");

        return duration;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();

        _nodes.Clear();
        await _database.DisposeAsync();
    }

    private async Task<long> CountAsync(string rows)
    {
        await using var count = _database.CreateCommand($"SELECT count({rows}) FROM invoices");
        return (long)(await count.ExecuteScalarAsync())!;
    }
}
