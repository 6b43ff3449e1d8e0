using System.Diagnostics;
using AspireElection.FaultNodes;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Faults;

/// <summary>Checks which work a sample application loses or repeats when its processes and its store fail.</summary>
[Suite(TestSuite.Faults)]
public sealed class ShopTests : IAsyncLifetime
{
    private const string ReportStarted = "begins the report";
    private const string ReportFinished = "ends the report";

    /// <summary>
    /// The leader's consumer takes longer to write this many journal lines than the nightly job takes to run, so any
    /// earlier job run would have finished in that time.
    /// </summary>
    private const int SteadyLineCount = 40;

    private readonly string _journal = Path.GetTempFileName();
    private readonly Dictionary<string, Process> _nodes = [];
    private (string Name, RealServer Server) _store;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Values)
        {
            node.Kill();
            node.Dispose();
        }

        if (_store.Server is { } server)
            await server.DisposeAsync();
        File.Delete(_journal);
    }

    [Theory]
    [InlineData(ShopCommand.Redis)]
    [InlineData(ShopCommand.Postgres)]
    public async Task A_nightly_job_repeats_only_runs_interrupted_by_a_kill_stop_freeze_or_store_restart(string store)
    {
        _store = (store, store == ShopCommand.Redis ? new RedisServer() : new PostgresServer());
        await _store.Server.StartAsync();
        foreach (var node in (string[])["a", "b", "c"])
            Start(node);

        var killed = await WaitForRunAsync(run: 1);
        Signal.Send(_nodes[killed].Id, Signal.Kill);
        var stopped = await WaitForRunAsync(run: 2);
        Start(killed);
        Signal.Send(_nodes[stopped].Id, Signal.Terminate);
        var frozen = await WaitForRunAsync(run: 3);
        Start(stopped);
        Signal.Send(_nodes[frozen].Id, Signal.Stop);
        var last = await WaitForRunAsync(run: 4);
        Signal.Send(_nodes[frozen].Id, Signal.Continue);
        await _store.Server.RestartAsync(keepData: true);
        // The store restart may cost the leader its term, either before its job run has finished or before it has
        // recorded the result.
        await UntilAsync(
            () =>
                Count(ReportFinished) > 0 && Lines() is var lines &&
                lines.TakeLast(SteadyLineCount)
                    .All(l => l == lines[^1] && l.EndsWith(" consumes", StringComparison.Ordinal)),
            "the leader is stable and no run is in progress");

        // Later leaders have no interrupted job run to repeat.
        var runs = Count(ReportStarted);
        var leader = Lines()[^1].Split(' ')[0];
        Signal.Send(_nodes[leader].Id, Signal.Terminate);
        await UntilAsync(
            () => LinesAfterStopOf(leader).Count(l => l.EndsWith(" consumes", StringComparison.Ordinal)) > 5,
            "the next leader is consuming");
        Assert.Equal(runs, Count(ReportStarted));
        Assert.InRange(runs, 4, 5);
        Assert.NotEqual(frozen, last);

        // The old leader stopped consuming before the new one started.
        Assert.EndsWith(" begins to consume", LinesAfterStopOf(leader).First(), StringComparison.Ordinal);
        Assert.DoesNotContain($"{leader} consumes", LinesAfterStopOf(leader));
    }

    /// <summary>Returns the journal lines after the leader stopped consuming, or none if it has not stopped.</summary>
    private IEnumerable<string> LinesAfterStopOf(string leader)
    {
        var lines = Lines();
        var last = Array.FindLastIndex(lines, l => l.StartsWith($"{leader} ", StringComparison.Ordinal));
        return lines[last] == $"{leader} ends to consume" ? lines.Skip(last + 1) : [];
    }

    private void Start(string node)
    {
        if (_nodes.Remove(node, out var before))
            before.Dispose();
        _nodes[node] = Process.Start(new ProcessStartInfo(
            "dotnet",
            [Path.Combine(AppContext.BaseDirectory, "FaultNode.dll"), ShopCommand.CommandName, node, _journal])
        {
            Environment =
            {
                [$"ConnectionStrings__{_store.Name}"] = _store.Server.ConnectionString,
                [Variables.Owner] = $"{Environment.ProcessId}",
            },
        })!;
    }

    /// <summary>
    /// Waits until the given run of the nightly job is in progress and returns the node that runs it.
    /// </summary>
    private async Task<string> WaitForRunAsync(int run)
    {
        await UntilAsync(() => Count(ReportStarted) == run, $"run {run} has started");
        Assert.Equal(0, Count(ReportFinished));
        return Lines().Last(l => l.EndsWith(ReportStarted, StringComparison.Ordinal)).Split(' ')[0];
    }

    private Task UntilAsync(Func<bool> condition, string what) =>
        Wait.UntilAsync(
            condition,
            what,
            () => string.Join('\n', Lines().Where(l => !l.EndsWith(" consumes", StringComparison.Ordinal))),
            TimeSpan.FromMinutes(1));

    private int Count(string what) => Lines().Count(l => l.EndsWith(what, StringComparison.Ordinal));

    private string[] Lines() => File.ReadAllLines(_journal);
}
