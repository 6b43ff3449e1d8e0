using AspireElection.Tests.Diagnostics;
using AspireElection.Workers.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Workers;

[Suite(TestSuite.Smoke)]
public sealed class ReplicaWatcherTests
{
    [Fact, Suite(TestSuite.Slow)]
    public async Task A_replica_that_has_restarted_after_a_kill_is_listed_once_and_an_observer_is_not()
    {
        const string Election = "restarted";
        using var folder = new LockFolder();
        await using var worker = await WorkerInProcess.StartLeaderAsync(
            $"--lock-dir \"{folder.Path}\" --lock-name {Election} --node-id n1 --lease-duration 5s");
        var node = worker.Services.GetRequiredKeyedService<Candidate>(Election);
        await node.Store.HeartbeatAsync(new Member(Election, new("n1", "killed"), Role.Follower, 0, null, 0), default);
        await node.Store.HeartbeatAsync(new Member(Election, new("page", "a"), Role.Observer, 0, null, 0), default);
        await Wait.UntilAsync(() => node.LiveMembers.Count == 3, "all processes are members");
        using var log = new CapturingLogger();
        using var loggers = new LoggerFactory([log]);
        using var watcher = new ReplicaWatcher(node, loggers.CreateLogger<ReplicaWatcher>());

        await watcher.StartAsync(default);
        await Wait.UntilAsync(() => !log.Lines.IsEmpty, "the replicas are logged");

        Assert.Equal("The live replicas are now n1", log.Lines.First());
    }
}
