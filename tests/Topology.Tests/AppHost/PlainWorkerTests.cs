using System.Diagnostics;
using System.Globalization;

namespace AspireElection.Tests.AppHost;

/// <summary>
/// Runs an AppHost whose project has no endpoint and two elections, and calls <c>WithReplicas</c> after
/// <c>WithElection</c>.
/// </summary>
[Suite(TestSuite.Topology)]
public sealed class PlainWorkerTests : IAsyncLifetime
{
    private static readonly string[] s_replicas = ["plain-1", "plain-2"];

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("election-plain-");
    private DistributedApplication application = null!;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await application.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_worker_without_endpoints_shows_its_roles_obeys_commands_and_reconnects_after_a_restart()
    {
        await StartAsync();
        var first = await WaitForLeaderAsync("election");
        await WaitForLeaderAsync("election.mail");
        await Wait.UntilTrueAsync("the resource list shows the role beside the project's own URL", Wait.Startup, () =>
            Snapshot(first.Replica)!.Urls.Select(u => u.DisplayProperties.DisplayName).ToList() is var texts
            && texts.Contains("shop: leader") && texts.Contains("Manual") && texts.Count == 3
                ? null
                : string.Join(", ", texts));
        Assert.Equal(ResourceCommandState.Enabled, StateOf(first.Replica, "resign"));
        Assert.Equal(ResourceCommandState.Disabled, StateOf(s_replicas.Single(r => r != first.Replica), "resign"));

        await RunAsync(first.Replica, "resign");
        var second = await WaitForLeaderAsync("election", after: first.Term);
        await RunAsync(second.Replica, "pause-renewals");
        await WaitForLeaderAsync("election", after: second.Term);

        var mail = await WaitForLeaderAsync("election.mail");
        await RunAsync(mail.Replica, "resign-mail");
        mail = await WaitForLeaderAsync("election.mail", after: mail.Term);

        using (var process = Process.GetProcessById(
            Convert.ToInt32(Property(mail.Replica, "executable.pid"), CultureInfo.InvariantCulture)))
        {
            process.Kill(entireProcessTree: true);
        }

        await Wait.UntilTrueAsync("the killed replica has no role", Wait.Startup, () =>
            Property(mail.Replica, "election.mail.role") is "none"
            && KnownResourceStates.TerminalStates.Contains(Snapshot(mail.Replica)!.State?.Text)
                ? null
                : "it has a role or is running");
        await RunAsync(mail.Replica, KnownResourceCommands.StartCommand);
        await WaitForLeaderAsync("election.mail", after: mail.Term);
    }

    [Fact]
    public async Task A_replica_whose_election_has_ended_its_process_is_restarted()
    {
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "scheduler.enabled"), "");
        await StartAsync();
        var leader = await WaitForLeaderAsync("election.mail");

        for (var resignations = 0; resignations < 2; resignations++)
        {
            var (ended, process) = (leader.Replica, Property(leader.Replica, "executable.pid"));
            // A leader that resigns before its service has started has no reason to exit.
            var started = Path.Combine(folder.FullName, $"scheduler-{process}.started");
            await Wait.UntilTrueAsync("the service runs", Wait.Startup, () => File.Exists(started) ? null : "no file");
            await RunAsync(ended, "resign-mail");
            leader = await WaitForLeaderAsync("election.mail", after: leader.Term);

            Assert.NotEqual(process, Property(ended, "executable.pid"));
        }
    }

    private async Task StartAsync()
    {
        using var timeout = new CancellationTokenSource(Wait.Startup);
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.PlainAppHost>(
            [$"--Folder={folder.FullName}", "--ASPIRE_VERSION_CHECK_DISABLED=true"], timeout.Token);
        application = await builder.BuildAsync(timeout.Token);
        await application.StartAsync(timeout.Token);
    }

    private async Task RunAsync(string replica, string command)
    {
        var result = await application.ResourceCommands.ExecuteCommandAsync(replica, command);
        Assert.True(result.Success, result.Message);
    }

    /// <summary>Waits until one replica shows that it leads and the other that it follows, in the same term.</summary>
    private Task<Shown> WaitForLeaderAsync(string prefix, long after = 0) =>
        Wait.UntilAsync<Shown>($"{prefix}.role shows a leader after term {after}", Wait.Startup, () =>
        {
            var shown = s_replicas
                .Select(r => new Shown(
                    r,
                    Property(r, $"{prefix}.role") as string,
                    Convert.ToInt64(Property(r, $"{prefix}.term"), CultureInfo.InvariantCulture)))
                .OrderBy(s => s.Role)
                .ToList();
            var agreed = shown is [{ Role: "follower" } follower, { Role: "leader" } leader]
                && follower.Term == leader.Term && leader.Term > after;
            return Task.FromResult((agreed ? shown[1] : null, string.Join(" | ", shown)));
        });

    private CustomResourceSnapshot? Snapshot(string replica) =>
        application.ResourceNotifications.TryGetCurrentState(replica, out var state) ? state.Snapshot : null;

    private object? Property(string replica, string name) =>
        Snapshot(replica)?.Properties.SingleOrDefault(p => p.Name == name)?.Value;

    private ResourceCommandState StateOf(string replica, string command) =>
        Snapshot(replica)!.Commands.Single(c => c.Name == command).State;

    private sealed record Shown(string Replica, string? Role, long Term);
}
