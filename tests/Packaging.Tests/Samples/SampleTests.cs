using System.Diagnostics;
using System.Net;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;
using Npgsql;

namespace AspireElection.Tests.Samples;

/// <summary>Runs the applications in <c>samples/</c> as their header comments describe.</summary>
public sealed class SampleTests
{
    [Fact]
    public async Task The_nightly_job_sample_migrates_its_database_and_exits_cleanly()
    {
        await using var postgres = new PostgresServer();
        await postgres.StartAsync();
        await using var worker = Start("NightlyJob", $"ConnectionStrings__shop={postgres.ConnectionString}");
        await using var database = NpgsqlDataSource.Create(postgres.ConnectionString);
        await UntilAsync(
            worker,
            "the host has started",
            () => Task.FromResult(worker.Output.Any(l => l.Contains("Application started", StringComparison.Ordinal))));

        await using var found = database.CreateCommand("SELECT to_regclass('reports')::text");
        Assert.Equal("reports", await found.ExecuteScalarAsync());
        await StopAsync(worker);
    }

    [Fact]
    public async Task The_web_sample_redirects_requests_from_the_follower_to_the_leader()
    {
        await using var redis = new RedisServer();
        await redis.StartAsync();
        string[] variables =
        [
            $"ConnectionStrings__redis={redis.ConnectionString}",
            "ASPNETCORE_URLS=http://127.0.0.1:0",
            "DOTNET_ENVIRONMENT=Development",
        ];
        await using var one = Start("WebApp", variables);
        await using var two = Start("WebApp", variables);
        using var http = new HttpClient(new HttpClientHandler { AllowAutoRedirect = false });
        await UntilAsync(one, "one replica responds and the other redirects to it", async () =>
        {
            if (one.Address is not { } first || two.Address is not { } second)
                return false;
            using var a = await http.PostAsync(new Uri($"{first}/reindex?all=1"), null);
            using var b = await http.PostAsync(new Uri($"{second}/reindex?all=1"), null);
            var (leaderResponse, followerResponse, leader) = a.StatusCode == HttpStatusCode.OK
                ? (a, b, first)
                : (b, a, second);
            return leaderResponse.StatusCode == HttpStatusCode.OK &&
                followerResponse.StatusCode == HttpStatusCode.TemporaryRedirect &&
                followerResponse.Headers.Location!.AbsoluteUri == $"{leader}/reindex?all=1";
        });
        await UntilAsync(one, "the election page shows the leader", async () =>
            (await http.GetStringAsync(new Uri($"{one.Address}/election/"))) is var page &&
            page.Contains(" has led shop since ", StringComparison.Ordinal) &&
            !page.Contains("run-a-drill", StringComparison.Ordinal));
        await UntilAsync(two, "the replica is healthy", async () =>
            await http.GetStringAsync(new Uri($"{two.Address}/health")) == "Healthy");
        await StopAsync(one);
        await StopAsync(two);
    }

    [Fact]
    public async Task The_EF_Core_sample_creates_its_database_and_writes_a_report()
    {
        using var folder = new LockFolder();
        await using var process = new WorkerProcess(
            new ProcessStartInfo("dotnet", [Command.AssemblyPath("EfCoreApp")]) { WorkingDirectory = folder.Path }, []);
        await UntilAsync(
            process,
            "the sample writes a report",
            () => Task.FromResult(process.Output.Any(l => l.EndsWith("Wrote report 1", StringComparison.Ordinal))));
        await StopAsync(process);
    }

    [Fact]
    public async Task The_console_sample_runs_its_work_and_exits_on_SIGINT()
    {
        using var folder = new LockFolder();
        // A shell's background job ignores SIGINT, its children inherit that, and .NET then installs no handler.
        await using var process = new WorkerProcess(
            new ProcessStartInfo("env", ["--default-signal=INT", "dotnet", Command.AssemblyPath("ConsoleApp")]),
            [$"TMPDIR={folder.Path}"]);
        await UntilAsync(
            process,
            "the sample runs its work",
            () =>
                Task.FromResult(
                    process.Output.Any(l => l.EndsWith("This process is the leader", StringComparison.Ordinal))));
        Signal.Send(process.Id, 2);
        Assert.Equal(0, await process.WaitForExitAsync());
    }

    private static WorkerProcess Start(string sample, params string[] variables) =>
        new(
            new ProcessStartInfo("dotnet", $"\"{Command.AssemblyPath(sample)}\"")
            {
                WorkingDirectory = Path.GetDirectoryName(Command.AssemblyPath(sample)),
            },
            variables);

    private static Task UntilAsync(WorkerProcess process, string description, Func<Task<bool>> condition) =>
        Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return await condition();
                }
                catch (HttpRequestException)
                {
                    // The application is still starting.
                    return false;
                }
            },
            description, () => string.Join('\n', process.Output.Concat(process.Errors)), TimeSpan.FromMinutes(1));

    private static async Task StopAsync(WorkerProcess process)
    {
        process.Stop();
        Assert.Equal(0, await process.WaitForExitAsync());
    }
}
