using System.Diagnostics;
using System.Globalization;
using AspireElection.FaultNodes;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Busy;

/// <summary>How to start a process of <see cref="BusyCommand"/>.</summary>
/// <param name="Store">The kind of store.</param>
/// <param name="ConnectionString">The store's connection string, or the folder of the file store.</param>
internal sealed record BusyWorker(string Store, string ConnectionString)
{
    /// <summary>An application that was built from the packages, or null for the fault tests' node.</summary>
    public string? Executable { get; init; }

    /// <summary>The kind of work, or a number of partitions.</summary>
    public string Work { get; init; } = "job";

    public TimeSpan LeaseDuration { get; init; } = TestLeases.Short;

    /// <summary>Additional environment variables, as <c>NAME=value</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    public static List<string> Lines(WorkerProcess worker, string prefix) =>
        [.. worker.Output.Where(line => line.StartsWith(prefix, StringComparison.Ordinal))];

    public static Task UntilPrintedAsync(WorkerProcess worker, string prefix, int count = 1) => Wait.UntilAsync(
        () => Lines(worker, prefix).Count >= count,
        $"the worker prints '{prefix}' {count} times",
        () => string.Join('\n', worker.Output.TakeLast(40).Concat(worker.Errors.Take(30))),
        WorkerProcess.StartTimeout);

    /// <summary>Starts a worker whose work blocks the thread pool for three lease durations.</summary>
    public WorkerProcess Start()
    {
        var arguments = $"{BusyCommand.CommandName} {Store} {Work} {(int)LeaseDuration.TotalSeconds * 3}";
        var info = Executable is null
            ? WorkerProcess.StartInfo("FaultNode", arguments)
            : new ProcessStartInfo(Executable, arguments) { WorkingDirectory = Path.GetDirectoryName(Executable) };
        return new WorkerProcess(
            info,
            [
                $"ConnectionStrings__store={ConnectionString}",
                $"AspireElection__LeaseDuration={LeaseDuration}",
                $"{Variables.Owner}={Environment.ProcessId}",
                .. Settings,
            ]);
    }

    /// <summary>Asserts that each run finishes at its first attempt, although another node is waiting.</summary>
    public async Task AssertFinishesAsync()
    {
        var runs = int.TryParse(Work, CultureInfo.InvariantCulture, out var partitions) ? partitions : 1;
        await using var leader = Start();
        await UntilPrintedAsync(leader, "blocking");
        await using var follower = Start();

        await UntilPrintedAsync(leader, "finished", runs);

        Assert.Empty(Lines(leader, "canceled"));
        Assert.Equal(runs, Lines(leader, "started").Count);
        Assert.Empty(Lines(follower, "started"));
        Assert.NotEmpty(Lines(leader, "event 56 "));
        Assert.Empty(Lines(leader, "event 6 "));
    }
}
