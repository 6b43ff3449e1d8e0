using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MySqlConnector;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures the statements per second of idle elections, as MariaDB counts them.</summary>
/// <remarks>
/// Each node is a host in this process with a separate store and connection pool, so it sends what a process would.
/// </remarks>
internal sealed class SqlStatements : IPart
{
    /// <summary>The counter of all statements, including those with which the driver resets a connection.</summary>
    private const string Total = "Questions";

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(1);

    public string Name => "sql-statements";

    public TimeSpan Estimate(Run run) => 4 * (Elector.LeaseDuration * 1.7 + GetWindow(run));

    public async Task MeasureAsync(Run run)
    {
        Add(Names.StatementsOfOne, await CountAsync(run, nodes: 3, elections: 1));
        Add(Names.StatementsOfMany, await CountAsync(run, nodes: 3, elections: 100));
        var ofTen = Add(Names.StatementsPerNodeOfTen, await CountAsync(run, nodes: 10, elections: 1) / 10);
        var ofHundred = Add(Names.StatementsPerNodeOfHundred, await CountAsync(run, nodes: 100, elections: 1) / 100);
        Add(Names.StatementsGrowth, ofHundred / ofTen);
        Target.ReportMissed(run, Name);

        double Add(string measurement, double value)
        {
            run.Add(new Figure(Names.Of(Names.MariaDb, Names.Own, measurement), string.Empty, [value]));
            return value;
        }
    }

    /// <summary>The window is a multiple of the lease duration, in which each node sends one heartbeat.</summary>
    private static TimeSpan GetWindow(Run run) => Elector.LeaseDuration * (run.Quick ? 1 : 2);

    private static async Task<double> CountAsync(Run run, int nodes, int elections)
    {
        var connectionString = (await run.Servers.MariaDbAsync()).ConnectionString;
        await using var counter = new MySqlConnection(connectionString);
        await counter.OpenAsync(run.Stop);
        string[] names = [.. Enumerable.Range(0, elections).Select(_ => $"idle-{Guid.NewGuid():N}")];
        IHost[] hosts = [.. Enumerable.Range(0, nodes).Select(node => Build(connectionString, $"node-{node}", names))];
        try
        {
            await Task.WhenAll(hosts.Select(host => host.StartAsync(run.Stop))).WaitAsync(s_startTimeout, run.Stop);
            await WaitUntilSettledAsync(hosts, names, run.Stop);
            // Wait longer than one lease duration, so that every node has sent its first heartbeat and run its job.
            await Task.Delay(Elector.LeaseDuration * 1.2, run.Stop);
            var terms = ListTerms(hosts, names);
            var (before, startedAt) = (await ReadCountersAsync(counter), Stopwatch.GetTimestamp());
            await Task.Delay(GetWindow(run), run.Stop);
            var after = await ReadCountersAsync(counter);
            var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
            var kinds = after.Where(c => c.Key != Total && c.Value > before[c.Key])
                .Select(c => $"{c.Key} {Numbers.Text((c.Value - before[c.Key]) / seconds)}");
            Progress.WriteLine($"{nodes} nodes, {elections} elections, per second: {string.Join(", ", kinds)}");
            if (terms.Contains(null) || !terms.SequenceEqual(ListTerms(hosts, names)))
                run.ReportFailure($"{nodes} nodes with {elections} elections were not at rest: a leader changed");
            // The query for the counters is itself counted.
            return (after[Total] - before[Total] - 1) / seconds;
        }
        finally
        {
            await Task.WhenAll(hosts.Select(StopAsync));
        }
    }

    private static IHost Build(string connectionString, string node, string[] elections)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<DbDataSource>(_ => new MySqlDataSource(connectionString));
        foreach (var election in elections)
        {
            builder.AddElection(election, options => (options.NodeId, options.FailoverOnProcessExit) = (node, false))
                .UseSql()
                .AddLeaderJob("hourly", JobSchedule.Every(TimeSpan.FromHours(1)), (_, _) => Task.CompletedTask);
        }

        return builder.Build();
    }

    private static async Task WaitUntilSettledAsync(IHost[] hosts, string[] elections, CancellationToken stop)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (ListTerms(hosts, elections).Contains(null))
        {
            if (Stopwatch.GetElapsedTime(startedAt) > s_startTimeout)
                throw new TimeoutException($"a node knew no leader after {s_startTimeout.TotalSeconds} s");
            await Task.Delay(TimeSpan.FromMilliseconds(250), stop);
        }
    }

    /// <summary>Returns the leader's term as each node of each election knows it.</summary>
    private static List<long?> ListTerms(IHost[] hosts, string[] elections) =>
        [.. hosts.SelectMany(host => elections.Select(election => host.GetElection(election).Leader?.Term))];

    /// <summary>Reads the number of statements from all clients, in total and by kind.</summary>
    private static async Task<Dictionary<string, long>> ReadCountersAsync(MySqlConnection connection)
    {
        await using var command = new MySqlCommand(
            $"SHOW GLOBAL STATUS WHERE variable_name = '{Total}' OR variable_name LIKE 'Com\\_%'", connection);
        await using var rows = await command.ExecuteReaderAsync();
        var counters = new Dictionary<string, long>();
        while (await rows.ReadAsync())
            counters[rows.GetString(0)] = long.Parse(rows.GetString(1), CultureInfo.InvariantCulture);
        return counters;
    }

    public static async Task StopAsync(IHost host)
    {
        await using var disposable = (IAsyncDisposable)host;
        await host.StopAsync();
    }
}
