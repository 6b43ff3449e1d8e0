using System.Globalization;
using AspireElection.Benchmarks.Partitions;
using AspireElection.WolverineNode;
using JasperFx.CodeGeneration;
using Microsoft.Extensions.DependencyInjection;
using Wolverine;
using Wolverine.Postgresql;
using Wolverine.Runtime.Agents;

if (args is not [var kind and ("Wolverine" or "TunedWolverine"), var count])
    throw new ArgumentException("Usage: WolverineNode Wolverine|TunedWolverine COUNT");

var builder = NodeProtocol.CreateBuilder();
builder.UseWolverine(options =>
{
    options.PersistMessagesWithPostgresql($"{NodeProtocol.Connection};Keepalive=30;Tcp Keepalive=true");
    // The node has no message handlers, so it can use the mode that starts fastest and needs no compiler.
    options.CodeGeneration.TypeLoadMode = TypeLoadMode.Static;
    options.Services.AddSingleton<IAgentFamily>(new PartitionAgents(int.Parse(count, CultureInfo.InvariantCulture)));
    if (kind == "TunedWolverine")
    {
        options.Durability.FirstHealthCheckExecution = TimeSpan.FromSeconds(1);
        options.Durability.HealthCheckPollingTime = TimeSpan.FromSeconds(1);
        options.Durability.CheckAssignmentPeriod = TimeSpan.FromSeconds(1);
        options.Durability.StaleNodeTimeout = TimeSpan.FromSeconds(10);
    }
});
NodeProtocol.Run(builder.Build());
