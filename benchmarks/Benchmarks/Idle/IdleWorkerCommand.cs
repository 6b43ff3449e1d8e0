using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Report;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Benchmarks.Idle;

/// <summary>
/// Implements <c>idle [STORE NAME]</c>, a child process that is the <c>dotnet new worker</c> template with default
/// options. With a store, it has an election with one hourly job. It exits when its standard input closes.
/// </summary>
internal static class IdleWorkerCommand
{
    public const string CommandName = "idle";

    /// <summary>The input line to which the worker responds with this keyword and its <see cref="Role"/>.</summary>
    public const string RoleQuery = "role";

    private const string ConnectionName = "store";

    public static void Run(string[] arguments)
    {
        var builder = Host.CreateApplicationBuilder();
        if (arguments is [var store, var name])
            AddElection(builder, store, name);

        var host = builder.Build();
        host.Start();
        while (Console.ReadLine() == RoleQuery)
        {
            var election = host.Services.GetRequiredService<ILeaderElection>();
            Console.WriteLine($"{RoleQuery} {(election.IsLeader ? Role.Leader : Role.Follower)}");
        }

        // The server may have stopped too, and a graceful shutdown would wait for it.
        Environment.Exit(0);
    }

    private static void AddElection(HostApplicationBuilder builder, string store, string name)
    {
        builder.Configuration[$"ConnectionStrings:{ConnectionName}"] = NodeProtocol.Connection;
        var election = builder.AddElection(name);
        if (store == Names.Redis)
            election.UseRedis(ConnectionName);
        else
            election.UsePostgres(ConnectionName);

        election.AddLeaderJob("hourly", JobSchedule.Every(TimeSpan.FromHours(1)), (_, _) => Task.CompletedTask);
    }
}
