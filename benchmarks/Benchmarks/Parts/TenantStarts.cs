using AspireElection.Benchmarks.Migrations;
using AspireElection.Benchmarks.Report;
using Npgsql;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures a start that migrates many tenants, with this library and with a loop over them.</summary>
internal sealed class TenantStarts : IPart
{
    private const int MaxRounds = 3;

    private const string CreateHistory = """
        CREATE TABLE "__EFMigrationsHistory" ("MigrationId" varchar(150) PRIMARY KEY, "ProductVersion" varchar(32))
        """;

    private const string SlowDown = """
        CREATE FUNCTION slow_down() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN PERFORM pg_sleep(0.2); RETURN NULL; END';
        CREATE TRIGGER slow_down AFTER INSERT ON "__EFMigrationsHistory" EXECUTE FUNCTION slow_down()
        """;

    private static readonly TimeSpan s_sampleInterval = TimeSpan.FromMilliseconds(100);

    public string Name => "tenants";

    public TimeSpan Estimate(Run run) => TimeSpan.FromMinutes(8 + (3 * Math.Min(run.Rounds, MaxRounds)));

    public async Task MeasureAsync(Run run)
    {
        foreach (var scenario in TenantScenario.All)
        {
            var figure = scenario.FigureOf(MigrationTool.OwnTenants, TenantScenario.Time);
            await run.TryAsync(figure, () => CompareAsync(run, scenario));
        }
    }

    private static async Task CompareAsync(Run run, TenantScenario scenario)
    {
        MigrationTool[] order = [MigrationTool.OwnTenants, MigrationTool.MigrateAsyncLoop];
        var samples = order.ToDictionary(tool => tool, _ => new List<Sample>());
        // One round with 2,000 schemas takes eight minutes.
        var rounds = scenario.HasSchemas ? 1 : Math.Min(run.Rounds, MaxRounds);
        for (var round = 0; round < rounds; round++)
        {
            foreach (var tool in order)
                samples[tool].Add(await SampleAsync(run, scenario, tool));

            Array.Reverse(order);
        }

        Add(TenantScenario.Time, "ms", sample => sample.Cost.Time.TotalMilliseconds);
        Add(TenantScenario.Connections, "connections", sample => sample.Connections);
        Add(TenantScenario.Memory, "MB", sample => sample.Cost.Memory);

        void Add(string measurement, string unit, Func<Sample, double> select)
        {
            var own = scenario.FigureOf(MigrationTool.OwnTenants, measurement);
            var loop = scenario.FigureOf(MigrationTool.MigrateAsyncLoop, measurement);
            run.Add(new Figure(own, unit, [.. samples[MigrationTool.OwnTenants].Select(select)]) { Peer = loop });
            run.Add(new Figure(loop, unit, [.. samples[MigrationTool.MigrateAsyncLoop].Select(select)]));
        }
    }

    private static async Task<Sample> SampleAsync(Run run, TenantScenario scenario, MigrationTool tool)
    {
        var server = await run.Servers.PostgresAsync();
        var catalog = await run.Servers.NewDatabaseAsync();
        var name = new NpgsqlConnectionStringBuilder(catalog).Database!;
        var tenants = Enumerable.Range(1, scenario.Count).Select(number => $"{name}_{number}").ToList();
        await CreateAsync(run, scenario, catalog, tenants);
        var folder = run.Servers.NewFolder();
        var setting = scenario.HasSchemas ? "Search Path" : "Database";
        await File.WriteAllLinesAsync(
            Path.Combine(folder, "tenants.txt"), tenants.Select(tenant => $"{setting}={tenant}"), run.Stop);

        var starting = MigratingProcess.RunAsync(tool, folder, catalog, run.Stop);
        var connections = await CountMostConnectionsAsync(server.ConnectionString, name, starting);
        var cost = await starting;

        List<string> databases = scenario.HasSchemas ? [name] : [name, .. tenants];
        var tables = 0L;
        foreach (var database in databases)
        {
            const string Count = "SELECT count(*) FROM pg_tables WHERE tablename = 'items_1'";
            tables += (long)(await server.QueryAsync(Count, database))!;
            // Otherwise, autovacuum and checkpoints would process these tables during later measurements.
            await server.QueryAsync($"DROP DATABASE {database} WITH (FORCE)");
        }

        return tables == scenario.Count
            ? new(cost, connections)
            : throw new InvalidOperationException($"{tool} migrated {tables} tenants instead of {scenario.Count}");
    }

    private static async Task CreateAsync(Run run, TenantScenario scenario, string catalog, List<string> tenants)
    {
        var server = await run.Servers.PostgresAsync();
        await using var database = NpgsqlDataSource.Create(catalog);
        foreach (var tenant in tenants)
        {
            await using var create = database.CreateCommand(scenario.HasSchemas
                ? $"CREATE SCHEMA {tenant} {CreateHistory}"
                : $"CREATE DATABASE {tenant}");
            await create.ExecuteNonQueryAsync(run.Stop);
            if (!scenario.HasSchemas)
                await server.QueryAsync(scenario.IsSlow ? $"{CreateHistory}; {SlowDown}" : CreateHistory, tenant);
        }

        await server.QueryAsync("CHECKPOINT");
    }

    private static async Task<long> CountMostConnectionsAsync(string server, string prefix, Task until)
    {
        await using var source = NpgsqlDataSource.Create(server);
        await using var count = source.CreateCommand(
            "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend' AND starts_with(datname, $1)");
        count.Parameters.AddWithValue(prefix);
        var most = 0L;
        using var timer = new PeriodicTimer(s_sampleInterval);
        while (await timer.WaitForNextTickAsync() && !until.IsCompleted)
            most = Math.Max(most, (long)(await count.ExecuteScalarAsync())!);

        return most;
    }

    private sealed record Sample(StartCost Cost, long Connections);
}
