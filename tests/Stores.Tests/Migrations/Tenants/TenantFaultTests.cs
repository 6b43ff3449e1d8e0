using System.Diagnostics;
using System.Net;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using Npgsql;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>Deploys two builds of the Tenants sample as real processes, with a database for each tenant.</summary>
public sealed class TenantFaultTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncDisposable
{
    private const string Orders =
        "CREATE TABLE orders (id serial PRIMARY KEY, product text NOT NULL, price int DEFAULT 5)";

    /// <summary>A repetition would show in the price. A duplicate product fails it, and a lock can hold it.</summary>
    private const string Cents = """
        SELECT pg_advisory_xact_lock(1);
        UPDATE orders SET price = price * 100;
        ALTER TABLE orders ADD currency text DEFAULT 'EUR', ADD UNIQUE (product);
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly LockFolder _builds = new();
    private readonly WorkerProcesses _processes = [];
    private readonly HttpClient _http = new() { Timeout = Limit };

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        _http.Dispose();
        _builds.Dispose();
    }

    [Fact]
    public async Task A_rollout_migrates_each_tenant_once_despite_sign_ups_a_broken_tenant_and_a_kill()
    {
        var old = await UntilListeningAsync(Start("v1", Orders));
        List<string> tenants = ["a", "b", "c", "broken", "slow"];
        await Task.WhenAll(tenants.Select(tenant => SignUpAndOrderAsync(old, tenant)));
        await OrderAsync(old, "broken", "tea");
        await using var blocker = new NpgsqlConnection(
            $"{postgres.ConnectionString};Database=tenant_slow;Pooling=false");
        await blocker.OpenAsync();
        await using (var block = new NpgsqlCommand("SELECT pg_advisory_lock(1)", blocker))
            await block.ExecuteNonQueryAsync();

        // The first new replica is killed in the middle of a tenant's transaction.
        var killed = Start("v2", Orders, $"SET LOCAL lock_timeout = 0; {Cents}");
        await UntilAsync(
            async () => await HasCentsAsync("a") && await HasCentsAsync("b") && await HasCentsAsync("c") &&
                await postgres.QueryAsync("SELECT 1 FROM pg_locks WHERE NOT granted AND objid = 1") is not null,
            "three tenants are migrated, and one is in progress");
        Signal.Send(killed.Id, Signal.Kill);
        await killed.WaitForExitAsync();
        await blocker.CloseAsync();

        // The next one continues, and only the broken tenant holds its start, while the old build keeps working.
        var next = Start("v2");
        await UntilAsync(() => Task.FromResult(HasLogged(next, "1 of 5 tenants: 'broken'")), "the error names it");
        Assert.True(await HasCentsAsync("slow"));
        await SignUpAndOrderAsync(old, "during");
        await OrderAsync(old, "broken", "coffee");
        Assert.Null(next.Address);

        await postgres.QueryAsync("DELETE FROM orders WHERE id = 2", "tenant_broken");
        await UntilListeningAsync(next);
        Assert.True(await HasCentsAsync("broken"));

        // Both builds sign up tenants, and the new one serves them only with its schema.
        await SignUpAndOrderAsync(old, "onold");
        Assert.Contains("EUR", await OrderAsync(next, "onold", "milk"), StringComparison.Ordinal);
        Assert.Contains("EUR", await SignUpAndOrderAsync(next, "onnew"), StringComparison.Ordinal);
        await OrderAsync(old, "onnew", "milk");
        await SignUpAndOrderAsync(old, "unused");
        await UntilAsync(() => HasCentsAsync("unused"), "a tenant without requests is migrated");
        using var unknown = await _http.PostAsync(new Uri($"{next.Address}/nobody/orders?product=tea"), null);
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);

        foreach (var tenant in tenants)
            Assert.Equal(500, await postgres.QueryAsync("SELECT price FROM orders WHERE id = 1", $"tenant_{tenant}"));

        Assert.True(await HasCentsAsync("during"));
        Assert.DoesNotContain("Unhandled exception", _processes.GetOutput(), StringComparison.OrdinalIgnoreCase);
    }

    private static bool HasLogged(WorkerProcess process, string text) =>
        process.Output.Any(line => line.Contains(text, StringComparison.Ordinal));

    private async Task<bool> HasCentsAsync(string tenant) =>
        await postgres.QueryAsync("SELECT count(*) FROM applied_migrations", $"tenant_{tenant}") is 2L;

    private Task UntilAsync(Func<Task<bool>> condition, string description) =>
        Wait.UntilAsync(condition, description, _processes.GetOutput, Limit);

    private async Task<WorkerProcess> UntilListeningAsync(WorkerProcess process)
    {
        await UntilAsync(() => Task.FromResult(process.Address is not null), "the replica listens");
        return process;
    }

    private async Task<string> SignUpAndOrderAsync(WorkerProcess replica, string tenant)
    {
        using var response = await _http.PutAsync(new Uri($"{replica.Address}/tenants/{tenant}"), null);
        Assert.True(response.IsSuccessStatusCode, _processes.GetOutput());
        return await OrderAsync(replica, tenant, "tea");
    }

    private async Task<string> OrderAsync(WorkerProcess replica, string tenant, string product)
    {
        using var response =
            await _http.PostAsync(new Uri($"{replica.Address}/{tenant}/orders?product={product}"), null);
        Assert.True(response.IsSuccessStatusCode, _processes.GetOutput());
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Starts a build, after adding files to its folder.</summary>
    private WorkerProcess Start(string build, params string[] files)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_builds.Path, build)).FullName;
        foreach (var (index, sql) in files.Index())
            File.WriteAllText(Path.Combine(folder, $"{index + 1}_change.sql"), sql);

        string[] arguments =
            [Command.AssemblyPath("Tenants"), "--urls=http://127.0.0.1:0", "--TenantMigrations", folder];
        return _processes.Track(new WorkerProcess(
            new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = _builds.Path },
            [$"ConnectionStrings__catalog={postgres.ConnectionString};Database=catalog"]));
    }
}
