using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>
/// Logs in to the first database of the migrations while a starting application prepares its elections. A driver's
/// first login is mostly JIT compilation, which can run on a second core.
/// </summary>
internal static class EarlyLogins
{
    /// <summary>Returns a task that completes when the login has ended, and never fails.</summary>
    public static Task Start(IServiceProvider services, string election, CancellationToken cancellationToken)
    {
        var options = CandidateFactory.GetOptions(services, election);
        var mayMigrate = options is { WaitForMigrations: true, Observer: false, Standby: false };
        var logins = services.GetKeyedServices<DatabaseLogin>(election).ToList();
        if (logins.Count == 0 || !mayMigrate || BuildTool.IsRunning)
            return Task.CompletedTask;

        // A test may have disabled the migrations, so that its host does not touch the configured database.
        var store = services.GetKeyedService<IElectionStore>(election);
        if (store is null || StoreCapabilities.Of(store).IsLedByTest)
            return Task.CompletedTask;

        // One login compiles the driver, and a later step's database or role may not exist yet.
        return TryLogInAsync(logins[0], services, cancellationToken);
    }

    private static async Task TryLogInAsync(
        DatabaseLogin login, IServiceProvider services, CancellationToken cancellationToken)
    {
        try
        {
            if (login.Prepare(services) is { } logIn)
                await DetachedTask.Start(() => ElectionRuntime.Of(services).Threads.Start(() => RunAsync(logIn)));
        }
        catch (Exception)
        {
            // The migrations hit the same error, and report it.
        }

        async Task RunAsync(Func<CancellationToken, Task> logIn)
        {
            using var untraced = Untraced.StartRequest();
            await logIn(cancellationToken);
        }
    }
}
