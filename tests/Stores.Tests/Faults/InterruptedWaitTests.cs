using AspireElection.FaultNodes;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Faults;

/// <summary>Sends signals to real processes that wait for their migrations.</summary>
[Suite(TestSuite.Faults)]
public sealed class InterruptedWaitTests
{
    [Theory]
    [InlineData(WaitCommand.Run, Signal.Terminate, 143, false)]
    [InlineData(WaitCommand.Run, Signal.Interrupt, 130, false)]
    [InlineData(WaitCommand.RunAndCatch, Signal.Terminate, 143, false)]
    [InlineData(WaitCommand.BeforeStart, Signal.Terminate, 143, false)]
    [InlineData(WaitCommand.BeforeStart, Signal.Interrupt, 130, false)]
    [InlineData(WaitCommand.AfterStart, Signal.Terminate, 143, true)]
    [InlineData(WaitCommand.AfterStart, Signal.Interrupt, 130, true)]
    [InlineData(WaitCommand.CatchAndRun, Signal.Terminate, 143, false)]
    [InlineData(WaitCommand.CatchAndReturn, Signal.Terminate, 143, false)]
    [InlineData(WaitCommand.CatchAndShutDown, Signal.Terminate, 0, true)]
    public async Task A_signal_ends_the_wait_and_the_process_exits_in_order_without_a_stack_trace(
        string main, int signal, int exitCode, bool hasStarted)
    {
        using var folder = new LockFolder();
        var info = WorkerProcess.StartInfo("FaultNode", $"{WaitCommand.CommandName} {main} \"{folder.Path}\"");
        // A shell makes its background jobs ignore SIGINT, and their children inherit that.
        info.Arguments = $"--default-signal=INT {info.FileName} {info.Arguments}";
        info.FileName = "env";
        await using var process = new WorkerProcess(info, [$"{Variables.Owner}={Environment.ProcessId}"]);
        await Wait.UntilAsync(IsWaiting, "the program waits for its step", within: WorkerProcess.StartTimeout);

        Signal.Send(process.Id, signal);

        Assert.Equal(exitCode, await process.WaitForExitAsync());
        Assert.Contains(WaitCommand.StepEnded, process.Output);
        Assert.Contains(WaitCommand.Finally, process.Output);
        Assert.Equal(hasStarted, process.Output.Contains(WaitCommand.ServiceStopped));
        Assert.DoesNotContain(process.Output, line => line.TrimStart().StartsWith("at ", StringComparison.Ordinal));
        Assert.Empty(process.Errors);

        bool IsWaiting() => process.Output.Contains(WaitCommand.Migrating) &&
            (main is WaitCommand.Run or WaitCommand.RunAndCatch || process.Output.Contains(WaitCommand.Waiting));
    }
}
