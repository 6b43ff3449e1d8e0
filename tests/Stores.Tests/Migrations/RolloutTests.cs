using System.Diagnostics;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using AspireElection.Jobs;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Migrations;

/// <summary>
/// Deploys builds of an EF Core application as real processes, on the PostgreSQL database that also holds their
/// election.
/// </summary>
public sealed class RolloutTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncDisposable
{
    private const string Database = "rollout";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly LockFolder _builds = new();
    private readonly WorkerProcesses _processes = [];

    private string ConnectionString => $"{postgres.ConnectionString};Database={Database}";

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        _builds.Dispose();
    }

    [Fact]
    public async Task The_leader_service_keeps_running_through_an_update_a_failed_rollout_and_a_rollback()
    {
        await using var store = new PostgresStore(ConnectionString, Timing.BootClock.Instance);
        var first = await StartAndWaitUntilReadyAsync("v1", "first");
        await UntilWorkingAsync("first");

        var update = await StartAndWaitUntilReadyAsync("v2", "update");
        await UntilWorkingAsync("first");
        await StopAsync(first);
        await UntilWorkingAsync("update");

        var broken = Start("broken", "broken");
        await UntilPrintedAsync(broken, "the last attempt failed and will be retried");
        await UntilWorkingAsync("update");
        await StopAsync(broken, exitCode: 143);
        Assert.DoesNotContain(broken.Output, line => line.Contains("Application started", StringComparison.Ordinal));

        var slow = Start("slow", "slow");
        await Wait.UntilAsync(
            async () => await CountSleepingSessionsAsync() == 1,
            "the slow migration runs",
            _processes.GetOutput,
            Limit);
        await UntilWorkingAsync("update");
        await StopAsync(slow, exitCode: 143);
        Assert.DoesNotContain(slow.Output, line => line.Contains("Application started", StringComparison.Ordinal));
        Assert.Equal(0, await CountSleepingSessionsAsync());
        Assert.Equal("interrupted", (await MigrationsAsync()).LastRuns[^1].Outcome);

        Assert.Equal(0, await Start("stopping", "stopping").WaitForExitAsync(Limit));

        await StartAndWaitUntilReadyAsync("v1", "rollback");
        await UntilWorkingAsync("update");
        await StopAsync(update);
        await UntilWorkingAsync("rollback");

        // Each leader ran one instance of the leader-only service, and no instance wrote a row after its successor's
        // first row.
        Assert.Equal("first update rollback", await QueryAsync("""
            SELECT string_agg(node, ' ' ORDER BY id) FROM (SELECT *, lag(instance) OVER (ORDER BY id) AS previous
                FROM work) AS w WHERE instance IS DISTINCT FROM previous
            """));
        Assert.Equal(2L, await QueryAsync("SELECT count(*) FROM \"__EFMigrationsHistory\""));
        Assert.Equal("done", (await MigrationsAsync()).State);
        Assert.DoesNotContain("Unhandled exception", _processes.GetOutput(), StringComparison.Ordinal);

        async Task<JobState> MigrationsAsync() =>
            (await JobState.ReadAllAsync(store, "shop", default)).Single(job => job.Job == "migrations");
    }

    private static async Task StopAsync(WorkerProcess process, int exitCode = 0)
    {
        process.Stop();
        Assert.Equal(exitCode, await process.WaitForExitAsync());
    }

    private async Task<WorkerProcess> StartAndWaitUntilReadyAsync(string build, string node)
    {
        var process = Start(build, node);
        await UntilPrintedAsync(process, "Application started");
        return process;
    }

    private Task UntilPrintedAsync(WorkerProcess process, string text) =>
        Wait.UntilAsync(
            () => process.Output.Any(line => line.Contains(text, StringComparison.Ordinal)),
            text,
            _processes.GetOutput,
            Limit);

    private async Task UntilWorkingAsync(string node)
    {
        var before = await QueryAsync("SELECT coalesce(max(id), 0) FROM work");
        await Wait.UntilAsync(
            async () =>
                await QueryAsync($"SELECT count(*) > 0 FROM work WHERE id > {before} AND node = '{node}'") is true,
            $"{node} works",
            _processes.GetOutput,
            Limit);
    }

    private async Task<long> CountSleepingSessionsAsync() =>
        (long)(await QueryAsync("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))!;

    private Task<object?> QueryAsync(string sql) => postgres.QueryAsync(sql, Database);

    private WorkerProcess Start(string build, string node) => _processes.Track(new WorkerProcess(
        new ProcessStartInfo(
            "dotnet", [Deploy(build), "--Build", build, "--Node", node])
        { WorkingDirectory = _builds.Path },
        [$"ConnectionStrings__shop={ConnectionString}"]));

    /// <summary>
    /// Copies the application and gives it another module version ID, as compiling changed code would.
    /// </summary>
    private string Deploy(string build)
    {
        var original = Command.AssemblyPath("RolloutApp");
        var copy = Path.Combine(_builds.Path, build, Path.GetFileName(original));
        if (File.Exists(copy))
            return copy;
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(original)!))
            File.Copy(file, Path.Combine(folder.FullName, Path.GetFileName(file)));
        var bytes = File.ReadAllBytes(original);
        using var image = new PEReader(File.OpenRead(original));
        var metadata = image.GetMetadataReader();
        Guid.NewGuid().TryWriteBytes(
            bytes.AsSpan(bytes.AsSpan().IndexOf(metadata.GetGuid(metadata.GetModuleDefinition().Mvid).ToByteArray())));
        File.WriteAllBytes(copy, bytes);
        return copy;
    }
}
