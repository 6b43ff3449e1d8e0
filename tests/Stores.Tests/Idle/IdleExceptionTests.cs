using System.Diagnostics;
using AspireElection.FaultNodes;
using AspireElection.Tests.Busy;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Idle;

/// <summary>Even a caught exception appears in a debugger's output and in the metric dotnet.exceptions.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class IdleExceptionTests
{
    private static readonly TimeSpan s_quietPeriod = TimeSpan.FromSeconds(65);

    /// <summary>How long the start and the first moves of partitions, which cancel work, may throw.</summary>
    private static readonly TimeSpan s_settlingTime = TimeSpan.FromSeconds(45);

    [Theory]
    [InlineData("postgres")]
    [InlineData("redis")]
    public async Task Idle_nodes_throw_no_exceptions_without_work_with_a_job_and_with_partitions(string store)
    {
        await using RealServer server = store == "redis" ? new RedisServer() : new PostgresServer();
        await server.StartAsync();

        string[] kindsOfWork = ["none", "job", "partitions"];
        await Task.WhenAll(kindsOfWork.Select(work => AssertQuietAsync(store, server, work)));
    }

    private static async Task AssertQuietAsync(string store, RealServer server, string work)
    {
        await using var leader = Start(store, server, work);
        await BusyWorker.UntilPrintedAsync(leader, IdleCommand.Ready);
        await using var follower = Start(store, server, work);
        await BusyWorker.UntilPrintedAsync(follower, IdleCommand.Ready);
        var quiet = Stopwatch.StartNew();
        var seen = 0;

        await Wait.UntilAsync(
            IsQuiet,
            $"the nodes with the work '{work}' throw nothing for {s_quietPeriod}",
            () => string.Join('\n', Thrown().CountBy(line => line).Select(kind => $"{kind.Value} times {kind.Key}")),
            s_settlingTime + s_quietPeriod);

        Assert.False(leader.HasExited);
        Assert.False(follower.HasExited);

        List<string> Thrown() =>
            [.. BusyWorker.Lines(leader, IdleCommand.Thrown), .. BusyWorker.Lines(follower, IdleCommand.Thrown)];

        bool IsQuiet()
        {
            var count = Thrown().Count;
            if (count > seen)
                quiet.Restart();

            seen = count;
            return quiet.Elapsed >= s_quietPeriod;
        }
    }

    private static WorkerProcess Start(string store, RealServer server, string work) => new(
        WorkerProcess.StartInfo("FaultNode", $"{IdleCommand.CommandName} {store} {work}"),
        [$"ConnectionStrings__store={server.ConnectionString}", $"{Variables.Owner}={Environment.ProcessId}"]);
}
