using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>The job states next to a SQLite database belong to that database.</summary>
[Suite(TestSuite.Slow)]
public sealed class DeletedDatabaseTests : IDisposable
{
    private readonly LockFolder _folder = new();
    private int _runs;

    private string DatabaseFile => Path.Combine(_folder.Path, "shop.db");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_run_once_job_runs_again_after_the_database_was_deleted(bool isCreatedBeforeTheStart)
    {
        await RunHostAsync();
        await RunHostAsync();
        Assert.Equal(1, _runs);

        await using (var db = new ShopContext(Configure(new DbContextOptionsBuilder<ShopContext>()).Options))
        {
            await db.Database.EnsureDeletedAsync();
            if (isCreatedBeforeTheStart)
                await db.Database.MigrateAsync();
        }

        await RunHostAsync();
        await RunHostAsync();
        Assert.Equal(2, _runs);
    }

    [Fact]
    public async Task A_copy_of_the_database_keeps_its_job_states()
    {
        await RunHostAsync();
        File.Copy(DatabaseFile, $"{DatabaseFile}.copy");
        File.Move($"{DatabaseFile}.copy", DatabaseFile, overwrite: true);

        await RunHostAsync();

        Assert.Equal(1, _runs);
    }

    [Fact]
    public async Task A_database_that_never_exists_keeps_its_job_states()
    {
        await RunHostAsync(migrates: false);
        await RunHostAsync(migrates: false);
        Assert.Equal(1, _runs);
    }

    private DbContextOptionsBuilder Configure(DbContextOptionsBuilder options) =>
        ShopHost.AllowManyProviders(options).UseSqlite($"Data Source={DatabaseFile};Pooling=False");

    private async Task RunHostAsync(bool migrates = true)
    {
        await using var host = new ShopHost(
            options => Configure(options),
            election => (migrates ? election.AddMigrations<ShopContext>() : election)
                .AddLeaderJob("seed", JobSchedule.Once("1"), (_, _) => Task.FromResult(++_runs)));
        await host.LeadAsync();
        await host.Node.WaitForJobAsync("seed").WaitAsync(TimeSpan.FromMinutes(1));
        await host.StopAsync();
    }
}
