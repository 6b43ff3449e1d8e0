using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Processes of <c>tests/Apps/ShopApp</c>, and their database.</summary>
internal sealed class ShopReplicas(string provider) : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly LockFolder _folder = new();
    private readonly RealServer? _server = provider switch
    {
        "Postgres" => new PostgresServer(),
        "MariaDb" => new MariaDbServer(),
        _ => null,
    };

    public WorkerProcesses Processes { get; } = [];

    private string ConnectionString => _server switch
    {
        null => $"Data Source={PathOf("shop.db")}",
        PostgresServer => $"{_server.ConnectionString};Database=shop",
        _ => _server.ConnectionString,
    };

    public string PathOf(string file) => Path.Combine(_folder.Path, file);

    public Task StartServerAsync() => _server?.StartAsync() ?? Task.CompletedTask;

    public WorkerProcess Start(params string[] variables) => Processes.Track(new WorkerProcess(
        new ProcessStartInfo("dotnet", [Command.AssemblyPath("ShopApp"), "--Provider", provider])
        {
            WorkingDirectory = _folder.Path,
        },
        [
            $"ConnectionStrings__shop={ConnectionString}",
            $"AspireElection__NodeId=replica-{Processes.Count}",
            "AspireElection__LeaseDuration=00:00:05",
            "Logging__LogLevel__Microsoft.EntityFrameworkCore.Database.Command=Warning",
            .. variables,
        ]));

    /// <summary>Waits until a process prints the text, and returns that process and the rest of its line.</summary>
    public async Task<(WorkerProcess Process, string Remainder)> UntilPrintedAsync(
        string text, WorkerProcess? only = null)
    {
        var matches =
            from process in only is null ? Processes : [only]
            from line in process.Output
            where line.Contains(text, StringComparison.Ordinal)
            select (process, line.Split(text)[1]);
        await Wait.UntilAsync(matches.Any, text, Processes.GetOutput, Limit);
        return matches.First();
    }

    public Task UntilWrittenAfterAsync(long token) => UntilAsync($"SELECT count(*) FROM orders WHERE token > {token}");

    public Task UntilAsync(string sql) =>
        Wait.UntilAsync(async () => await QueryAsync(sql) > 0, sql, Processes.GetOutput, Limit);

    public async Task<long> QueryAsync(string sql)
    {
        await using DbConnection connection = _server switch
        {
            null => new SqliteConnection($"{ConnectionString};Pooling=False"),
            PostgresServer => new NpgsqlConnection($"{ConnectionString};Pooling=False"),
            _ => new MySqlConnection($"{ConnectionString};Pooling=False"),
        };
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return Convert.ToInt64(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture);
    }

    /// <summary>Freezes a process while it has no lock on the SQLite file, which would stop the election.</summary>
    public async Task FreezeAsync(WorkerProcess process)
    {
        await using var election = new SqliteConnection($"Data Source={PathOf("shop.db-election")};Pooling=False");
        if (_server is null)
        {
            await election.OpenAsync();
            await using var begin = new SqliteCommand("PRAGMA busy_timeout = 20000; BEGIN EXCLUSIVE", election);
            await begin.ExecuteNonQueryAsync();
        }

        Signal.Send(process.Id, Signal.Stop);
        await Wait.UntilAsync(
            () => File.ReadAllText($"/proc/{process.Id}/stat").Contains(") T ", StringComparison.Ordinal),
            "the process is frozen");
    }

    public async ValueTask DisposeAsync()
    {
        await Processes.DisposeAsync();
        if (_server is not null)
            await _server.DisposeAsync();
        _folder.Dispose();
    }
}
