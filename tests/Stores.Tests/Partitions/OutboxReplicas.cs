using System.Diagnostics;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using Npgsql;

namespace AspireElection.Tests.Partitions;

/// <summary>Processes of <c>samples/Outbox</c>, and the faults that tests inject while messages arrive.</summary>
/// <param name="postgres">The server with the outbox.</param>
/// <param name="redis">The server to elect on, or null to elect on PostgreSQL.</param>
internal sealed class OutboxReplicas(PostgresServer postgres, RedisServer? redis) : IAsyncDisposable
{
    /// <summary>A timeout would end a statement that a test holds up on purpose, or stop a starved process.</summary>
    private const string NoTimeouts = "Timeout=300;Command Timeout=300";

    private readonly WorkerProcesses _all = [];
    private readonly List<WorkerProcess> _live = [];
    private readonly Stopwatch _sinceDeposit = Stopwatch.StartNew();

    public OutboxDatabase Database { get; } = new($"{postgres.ConnectionString};{NoTimeouts}");

    public IReadOnlyList<WorkerProcess> Live => _live;

    /// <summary>Starts processes together, and waits until they have migrated and started.</summary>
    public async Task StartAsync(int count = 1)
    {
        for (var i = 0; i < count; i++)
            _live.Add(_all.Track(Start($"node-{_all.Count}")));
        await UntilAsync(
            "every process has started",
            () => Task.FromResult(_live.All(process => HasPrinted(process, "Application started"))),
            deposits: _all.Count > count);
    }

    /// <summary>Waits until the live processes, and no others, relay even shares of the partitions.</summary>
    public Task UntilEvenAsync() => UntilAsync("the partitions are relayed evenly", async () =>
    {
        var nodes = await Database.ReadRelayingNodesAsync();
        var counts = _live.Select(process => nodes.Count(node => node == NameOf(process))).ToList();
        return counts.Sum() == OutboxDatabase.Partitions && counts.Max() - counts.Min() <= 1;
    });

    /// <summary>Waits until every message that is now in the outbox has been relayed.</summary>
    public async Task UntilRelayedAsync()
    {
        var last = (await Database.ReadAsync("SELECT coalesce(max(id), 0) FROM outbox", row => row.GetInt64(0)))[0];
        await UntilAsync(
            "the outbox is relayed",
            () => Database.IsTrueAsync($"SELECT NOT EXISTS (SELECT FROM outbox WHERE id <= {last})"),
            deposits: false);
    }

    /// <summary>Kills a process as soon as it is seen in the transaction of a batch.</summary>
    public async Task KillAsync(WorkerProcess process)
    {
        await UntilAsync(
            $"{NameOf(process)} is in a transaction",
            () => Database.HasSessionAsync(
                NameOf(process), "backend_xid IS NOT NULL AND query ~ 'election_fence|batch|deliveries|COMMIT'"));
        _live.Remove(process);
        Signal.Send(process.Id, Signal.Kill);
        await process.WaitForExitAsync();
    }

    public async Task StopAsync(WorkerProcess process)
    {
        _live.Remove(process);
        process.Stop();
        Assert.Equal(0, await process.WaitForExitAsync());
    }

    /// <summary>
    /// Freezes a process after it has found messages and before it begins their transaction. Resumes it when the others
    /// have taken over, and waits until the fence has rejected its write.
    /// </summary>
    public async Task FreezeBeforeBatchAsync(WorkerProcess process)
    {
        const string Rejection = "was refused: a newer term has written";
        await UntilRelayedAsync();
        var earlierLines = process.Output.Count;
        await FreezeAsync(process, "outbox", "SELECT EXISTS", transaction => Database.DepositAsync(transaction));
        await UntilAsync(
            $"the fence rejects a write by {NameOf(process)}",
            () => Task.FromResult(HasPrinted(process, Rejection, earlierLines)));
    }

    /// <summary>
    /// Freezes a process that has locked its fence and deleted a batch, and resumes it when the others have taken over.
    /// </summary>
    public async Task FreezeWithinBatchAsync(WorkerProcess process)
    {
        await UntilRelayedAsync();
        await FreezeAsync(process, "deliveries", "INSERT INTO deliveries", _ => Database.DepositAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _all.DisposeAsync();
        await Database.DisposeAsync();
    }

    private static bool HasPrinted(WorkerProcess process, string text, int skip = 0) =>
        process.Output.Skip(skip).Any(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>A table lock holds the process at a known statement, which completes while it is frozen.</summary>
    private async Task FreezeAsync(
        WorkerProcess process, string table, string statement, Func<NpgsqlConnection, Task> deposit)
    {
        await using (var connection = await Database.OpenAsync())
        {
            await using var transaction = await connection.BeginTransactionAsync();
            await using var lockTable = new NpgsqlCommand($"LOCK TABLE {table}", connection);
            await lockTable.ExecuteNonQueryAsync();
            await deposit(connection);
            await UntilAsync(
                $"{NameOf(process)} waits for the table {table}",
                () => Database.HasSessionAsync(
                    NameOf(process), $"wait_event = 'relation' AND starts_with(query, '{statement}')"),
                deposits: false);
            Signal.Send(process.Id, Signal.Stop);
            await UntilAsync(
                $"{NameOf(process)} is frozen",
                async () => (await File.ReadAllTextAsync($"/proc/{process.Id}/stat"))
                    .Contains(") T ", StringComparison.Ordinal),
                deposits: false);
            await transaction.CommitAsync();
        }

        await UntilAsync(
            $"the others have taken over from {NameOf(process)}",
            async () => !(await Database.ReadRelayingNodesAsync()).Contains(NameOf(process)));
        Signal.Send(process.Id, Signal.Continue);
    }

    private string NameOf(WorkerProcess process) => $"node-{_all.IndexOf(process)}";

    private WorkerProcess Start(string node) => new(
        new ProcessStartInfo("dotnet", [Command.AssemblyPath("Outbox")])
        {
            WorkingDirectory = Path.GetDirectoryName(Command.AssemblyPath("Outbox")),
        },
        [
            $"ConnectionStrings__shop={postgres.ConnectionString};{NoTimeouts};Application Name={node}",
            .. redis is null ? [] : new[] { $"ConnectionStrings__redis={redis.ConnectionString}" },
            $"AspireElection__NodeId={node}",
            $"AspireElection__LeaseDuration={TestLeases.Short}",
            "Logging__LogLevel__Outbox=Warning",
            "DOTNET_TieredPGO=0",
        ]);

    private async Task UntilAsync(string description, Func<Task<bool>> condition, bool deposits = true)
    {
        var watch = Stopwatch.StartNew();
        await Wait.UntilAsync(
            PollAsync, description, () => string.Join('\n', _live.Select(Describe)), TimeSpan.FromMinutes(3));
        TestContext.Current.TestOutputHelper?.WriteLine($"After {watch.Elapsed.TotalSeconds:0.0} s, {description}.");

        async Task<bool> PollAsync()
        {
            if (_live.Find(process => process.HasExited) is { } exited)
                Assert.Fail($"{NameOf(exited)} has exited:\n{Describe(exited)}");
            // More traffic would starve the starting processes on a saturated machine.
            if (deposits && _sinceDeposit.Elapsed > TimeSpan.FromSeconds(1))
            {
                await Database.DepositAsync();
                _sinceDeposit.Restart();
            }

            return await condition();
        }
    }

    private string Describe(WorkerProcess process) => string.Join(
        '\n', process.Output.TakeLast(100).Concat(process.Errors).Select(line => $"{NameOf(process)}: {line}"));
}
