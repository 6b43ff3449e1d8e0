using AspireElection.Benchmarks.Migrations;
using AspireElection.Benchmarks.Report;
using Npgsql;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures the start of a web application that migrates, with this library and with a plain tool.</summary>
internal sealed class MigratingStarts : IPart
{
    private const int MaxRounds = 5;

    public string Name => "migrations";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(25) * Math.Min(run.Rounds, MaxRounds);

    public async Task MeasureAsync(Run run)
    {
        foreach (var scenario in MigrationScenario.All)
            await run.TryAsync(scenario.OwnFigure, () => CompareAsync(run, scenario));
    }

    private static async Task CompareAsync(Run run, MigrationScenario scenario)
    {
        var folder = run.Servers.NewFolder();
        for (var i = 1; i <= scenario.Count; i++)
        {
            var sql = $"CREATE TABLE items_{i} (id uuid PRIMARY KEY, name text);";
            await File.WriteAllTextAsync(Path.Combine(folder, $"{i:0000}_items.sql"), sql, run.Stop);
        }

        MigrationTool[] order = [scenario.Own, scenario.Plain];
        var times = order.ToDictionary(tool => tool, _ => new List<double>());
        for (var round = 0; round < Math.Min(run.Rounds, MaxRounds); round++)
        {
            foreach (var tool in order)
            {
                var time = await TimeStartAsync(run, scenario, tool, folder);
                times[tool].Add(time.TotalMilliseconds);
            }

            Array.Reverse(order);
        }

        run.Add(new Figure(scenario.OwnFigure, "ms", times[scenario.Own]) { Peer = scenario.PlainFigure });
        run.Add(new Figure(scenario.PlainFigure, "ms", times[scenario.Plain]));
    }

    private static async Task<TimeSpan> TimeStartAsync(
        Run run, MigrationScenario scenario, MigrationTool tool, string folder)
    {
        var connection = await run.Servers.NewDatabaseAsync();
        if (!scenario.IsPending)
            await MigratingProcess.RunAsync(tool, folder, connection, run.Stop);

        var cost = await MigratingProcess.RunAsync(tool, folder, connection, run.Stop);

        var server = await run.Servers.PostgresAsync();
        var database = new NpgsqlConnectionStringBuilder(connection).Database;
        var tables = await server.QueryAsync("SELECT count(*) FROM pg_tables WHERE tablename ~ '^items_'", database);
        if ((long?)tables != scenario.Count)
            throw new InvalidOperationException($"{tool} created {tables} tables instead of {scenario.Count}");

        // Otherwise, autovacuum and checkpoints would process these tables during later measurements.
        await server.QueryAsync($"DROP DATABASE {database} WITH (FORCE)");
        return cost.Time;
    }
}
