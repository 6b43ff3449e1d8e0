using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Deployment;

/// <summary>Tests <c>deploy/compose.yaml</c>, and runs its workers without a container engine.</summary>
[Collection(SdkCommands.Name)]
public sealed class ComposeTests
{
    [Fact]
    public async Task Docker_Compose_accepts_the_compose_file_and_requires_the_PostgreSQL_password()
    {
        var compose = Command.Tool("docker-compose");
        string[] check = ["-f", ComposeFile.Path, "config", "--quiet"];
        await Command.SucceedAsync(compose, check, ("POSTGRES_PASSWORD", "a$b c"));
        var (exitCode, _, errors) = await Command.RunAsync(compose, check, ("POSTGRES_PASSWORD", null));
        Assert.Equal(1, exitCode);
        Assert.Contains(
            "set POSTGRES_PASSWORD, or write it into the file .env beside compose.yaml",
            errors,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_highest_priority_worker_leads_and_takes_over_again_after_a_restart()
    {
        var file = ComposeFile.Read();
        Assert.Equal(
            [
                Images.Dashboard, Images.Worker, Images.Worker, Images.Worker,
                "mcr.microsoft.com/aspire/dashboard:17.0.0", "postgres:18", "redis:8",
            ],
            file.Images.Order(StringComparer.Ordinal));
        Assert.Equal(
            [("worker-1", "30"), ("worker-2", "20"), ("worker-3", "10")],
            file.Workers.Select(w => (w, file.Environment(w, "")["NODE_PRIORITY"])));
        await Command.SucceedAsync("dotnet", ["publish", "Workers", "--no-build", "-c", Command.Configuration]);
        await using var postgres = new PostgresServer();
        await postgres.StartAsync();
        await using var redis = new RedisServer();
        await redis.StartAsync();
        await using var processes = new WorkerProcesses();
        var started = new Dictionary<string, WorkerProcess>();
        foreach (var worker in file.Workers)
            started[worker] = Start(worker);
        await WaitUntilLeaderAsync("worker-1");

        var killed = started["worker-1"];
        Signal.Send(killed.Id, Signal.Kill);
        await killed.WaitForExitAsync();
        await WaitUntilLeaderAsync("worker-2");

        started["worker-1"] = Start("worker-1");
        await WaitUntilLeaderAsync("worker-1");
        Assert.Contains(started["worker-2"].Output, l => l.EndsWith("reason=preempted", StringComparison.Ordinal));

        started["worker-1"].Stop();
        Assert.Equal(0, await started["worker-1"].WaitForExitAsync());
        await WaitUntilLeaderAsync("worker-2");
        // The worker already listens on the port in ASPNETCORE_HTTP_PORTS, so the web server must not warn about it.
        Assert.DoesNotContain(started.Values.SelectMany(w => w.Errors), l =>
            l.Contains("HTTP_PORTS", StringComparison.Ordinal));

        WorkerProcess Start(string worker) => processes.Track(ContainerProcess.Start(
            Path.Combine(SourceFolder.Root, "artifacts", "publish", "Workers", Command.Configuration), "Workers.dll",
            file.Environment(worker, postgres.Password).ToDictionary(v => v.Key, v => UseLocalServers(v.Value))));

        // The names of the services resolve only inside the container network.
        string UseLocalServers(string value) => value
            .Replace("Host=postgres;", $"Host=127.0.0.1;Port={postgres.Port};", StringComparison.Ordinal)
            .Replace("redis:6379", redis.ConnectionString, StringComparison.Ordinal)
            .Replace("http://aspire:18889", "", StringComparison.Ordinal);

        Task WaitUntilLeaderAsync(string worker) => Wait.UntilAsync(
            () => started.All(w => IsLeader(w.Value) == (w.Key == worker)),
            $"{worker} is the only leader",
            processes.GetOutput,
            // A leader yields to a higher-priority candidate only after its first lease duration, which is 10 s.
            TimeSpan.FromMinutes(1));
    }

    private static bool IsLeader(WorkerProcess worker) => !worker.HasExited && worker.Output.LastOrDefault(l =>
        l.Contains("BECAME LEADER", StringComparison.Ordinal) ||
        l.Contains("LOST LEADERSHIP", StringComparison.Ordinal))
            ?.Contains("BECAME", StringComparison.Ordinal) == true;
}
