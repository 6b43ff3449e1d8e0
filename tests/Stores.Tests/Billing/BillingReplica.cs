using System.Diagnostics;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.JobClock;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Billing;

/// <summary>One process of the billing sample, which reaches its database through a proxy.</summary>
internal sealed class BillingReplica : IAsyncDisposable
{
    public BillingReplica(
        string application,
        string node,
        string schedule,
        SharedClock clock,
        BillingDatabase database,
        Action<BillingReplica, BillingStep, ProxiedConnection> onStep)
    {
        Proxy = new BillingProxy(database.Server.Port, (step, connection) => onStep(this, step, connection));
        Process = new WorkerProcess(
            new ProcessStartInfo("dotnet", [Command.AssemblyPath(application)])
            {
                WorkingDirectory = Path.GetDirectoryName(Command.AssemblyPath(application)),
            },
            [
                database.SettingFor(Proxy.Port),
                .. clock.Variables.Select(variable => $"{variable.Key}={variable.Value}"),
                $"AspireElection__NodeId={node}",
                $"AspireElection__LeaseDuration={TestLeases.Short}",
                $"AspireElection__Jobs__invoices__Schedule={schedule}",
                "Logging__LogLevel__AspireElection=Warning",
                "DOTNET_TieredPGO=0",
            ]);
    }

    public BillingProxy Proxy { get; }

    public WorkerProcess Process { get; }

    public int CountLines(string text) => Process.Output.Count(line => line.Contains(text, StringComparison.Ordinal));

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        await Proxy.DisposeAsync();
    }
}
