using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Report;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Hangfire;
using Hangfire.PostgreSql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Benchmarks.Idle;

/// <summary>
/// Implements <c>idle [STORE NAME | LIBRARY]</c>, a child process that is the <c>dotnet new worker</c> template with
/// default options. With a store or Hangfire, it has one hourly job. It exits when its standard input closes.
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
        else if (arguments is [Names.Hangfire])
            AddHangfire(builder);

        var host = builder.Build();
        host.Start();
        using var bareLock = arguments is [Names.BareLock] ? AcquireLock() : null;
        if (arguments is [Names.Hangfire])
            ScheduleOnHangfire(host);

        while (Console.ReadLine() == RoleQuery)
        {
            var election = host.Services.GetRequiredService<ILeaderElection>();
            Console.WriteLine($"{RoleQuery} {(election.IsLeader ? Role.Leader : Role.Follower)}");
        }

        // The server may have stopped too, and a graceful shutdown would wait for it.
        Environment.Exit(0);
    }

    /// <summary>The hourly job. It is public because Hangfire invokes only public methods.</summary>
    public static Task RunJobAsync() => Task.CompletedTask;

    private static NpgsqlConnection AcquireLock()
    {
        var session = new NpgsqlConnection(NodeProtocol.Connection);
        session.Open();
        using var command = new NpgsqlCommand("SELECT pg_advisory_lock(1)", session);
        command.ExecuteNonQuery();
        return session;
    }

    private static void AddHangfire(HostApplicationBuilder builder) => builder.Services
        .AddHangfire(hangfire =>
            hangfire.UsePostgreSqlStorage(store => store.UseNpgsqlConnection(NodeProtocol.Connection)))
        .AddHangfireServer();

    private static void ScheduleOnHangfire(IHost host) => host.Services.GetRequiredService<IRecurringJobManager>()
        .AddOrUpdate("hourly", () => RunJobAsync(), Cron.Hourly);

    private static void AddElection(HostApplicationBuilder builder, string store, string name)
    {
        builder.Configuration[$"ConnectionStrings:{ConnectionName}"] = NodeProtocol.Connection;
        var election = builder.AddElection(name);
        if (store == Names.Redis)
            election.UseRedis(ConnectionName);
        else
            election.UsePostgres(ConnectionName);

        election.AddLeaderJob("hourly", JobSchedule.Every(TimeSpan.FromHours(1)), (_, _) => RunJobAsync());
    }
}
