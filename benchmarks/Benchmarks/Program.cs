using System.Runtime.InteropServices;
using AspireElection.Benchmarks;
using AspireElection.Benchmarks.Busy;
using AspireElection.Benchmarks.CatchUp;
using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Idle;
using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Parts;
using AspireElection.Benchmarks.Report;

// The benchmark starts itself as a child process, as a contender, a node with partitions or a busy job, a biller,
// or an idle worker.
switch (args)
{
    case [ContenderCommand.CommandName, .. var rest]:
        ContenderCommand.Run(rest);
        return 0;
    case [NodeCommand.CommandName, .. var rest]:
        NodeCommand.Run(rest);
        return 0;
    case [BusyNodeCommand.CommandName, .. var rest]:
        BusyNodeCommand.Run(rest);
        return 0;
    case [BillerCommand.CommandName, .. var rest]:
        await BillerCommand.RunAsync(rest);
        return 0;
    case [IdleWorkerCommand.CommandName, .. var rest]:
        IdleWorkerCommand.Run(rest);
        return 0;
}

Options options;
try
{
    options = Options.Parse(args, [.. Catalog.All.Select(p => p.Name)]);
    if (options.CommitTable)
        return CommitTable.Copy(options.Only);
}
catch (FormatException exception)
{
    Console.Error.WriteLine(exception.Message);
    return 2;
}

if (options.List)
    return Catalog.Print(options);

using var stop = new CancellationTokenSource();
// The first signal stops the child processes before exiting. A second signal exits immediately.
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, StopGracefully);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, StopGracefully);
return await new Bench(options, stop.Token).RunAsync();

void StopGracefully(PosixSignalContext signal)
{
    signal.Cancel = !stop.IsCancellationRequested;
    stop.Cancel();
}
