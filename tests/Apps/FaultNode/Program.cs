using AspireElection.DemoPlumbing;
using AspireElection.FaultNodes.Registers;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.FaultNodes;

/// <summary>
/// The worker for fault tests. It is the regular worker plus extra jobs, one of which writes continuously, and
/// endpoints that starve the thread pool. The first argument can select another mode: <c>crowd</c> hosts many
/// candidates, <c>leaders</c> leads many elections, <c>shop</c> runs a typical user application, <c>busy</c> one
/// whose work blocks the pool, <c>idle</c> one that prints its exceptions, <c>account</c> its telemetry, and
/// <c>migrate</c> the outcome of its SQL files. <c>wait</c> waits for a migration until it is stopped.
/// </summary>
internal static class Program
{
    public static async Task<int> Main(string[] arguments)
    {
        OwnerWatchdog.Start();
        if (arguments is [CrowdCommand.CommandName, .. var crowdArguments])
            return await CrowdCommand.RunAsync(crowdArguments);
        if (arguments is [LeadersCommand.CommandName, .. var leadersArguments])
            return await LeadersCommand.RunAsync(leadersArguments);
        if (arguments is [ShopCommand.CommandName, .. var shopArguments])
            return await ShopCommand.RunAsync(shopArguments);
        if (arguments is [BusyCommand.CommandName, .. var busyArguments])
            return await BusyCommand.RunAsync(busyArguments);
        if (arguments is [IdleCommand.CommandName, var store, var work])
            return await IdleCommand.RunAsync(store, work);
        if (arguments is [AccountCommand.CommandName, var accountStore])
            return await AccountCommand.RunAsync(accountStore);
        if (arguments is [MigrateCommand.CommandName, var migrateStore, var connectionString])
            return await MigrateCommand.RunAsync(migrateStore, connectionString);
        if (arguments is [WaitCommand.CommandName, var main, var folder])
            return await WaitCommand.RunAsync(main, folder);
        var app = TestWorker.Build(CommandLine.Worker.Read(arguments), AddMigrations, Extend);
        app.UseExitCodes();
        Starvation.Map(app);
        WritingJob.MapDrain(app);
        MigrationStatus.Map(app, app.Services.GetRequiredService<ILeaderElection>().Election);
        await app.RunAsync();
        return Environment.ExitCode;
    }

    /// <summary>
    /// A node without a database gets a step with a version, so that its start also waits for a migration. On the
    /// quorum store, a start never waits.
    /// </summary>
    private static void AddMigrations(ElectionBuilder election, IConfiguration settings)
    {
        if (Environment.GetEnvironmentVariable(Variables.Migrations) is { } folder)
            election.AddSqlMigrations(_ => SqlMigration.InFolder(folder));
        else if (!settings.HasConnection("postgres") && settings["ELECTION_STORE"] != "quorum")
            election.AddMigrations<IServiceProvider>((_, _) => Task.CompletedTask, version: "1");
        else
            TestWorker.AddDemoMigrations(election, settings);
    }

    private static void Extend(ElectionBuilder election)
    {
        if (Environment.GetEnvironmentVariable(Variables.SqlStore) is { } database)
            election.UseSql(_ => SqlLocation.Parse(database).CreateConnection(), SqlLocation.Configure);
        if (Environment.GetEnvironmentVariable(Variables.BlobStore) is { } account)
            election.UseAzureBlob(options => options.ConnectionString = account);
        election.Services.AddSingleton(services => IRegister.Open(
            Environment.GetEnvironmentVariable(Variables.Register),
            services.GetRequiredKeyedService<IElectionStore>(election.Election)));
        election.AddLeaderJob<OnceJob>().AddLeaderJob<WritingJob>();
    }
}
