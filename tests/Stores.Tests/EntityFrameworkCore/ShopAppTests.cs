using System.Globalization;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Runs replicas of an application that elects on its own database, as real processes.</summary>
[Suite(TestSuite.Faults)]
public sealed class ShopAppTests
{
    private const string CountMigrations = "SELECT count(*) FROM \"__EFMigrationsHistory\"";

    [Theory]
    [InlineData("Sqlite")]
    [InlineData("Postgres")]
    [InlineData("MariaDb")]
    public async Task Three_replicas_migrate_elect_and_reject_the_late_write_of_a_frozen_leader(string provider)
    {
        await using var shop = new ShopReplicas(provider);
        await shop.StartServerAsync();
        foreach (var replica in new[] { shop.Start(), shop.Start(), shop.Start() })
            await shop.UntilPrintedAsync("Application started", replica);
        await shop.UntilWrittenAfterAsync(0);

        await File.WriteAllTextAsync(shop.PathOf("hold"), "");
        var (frozen, token) = await shop.UntilPrintedAsync("holding a write of term ");
        await shop.FreezeAsync(frozen);
        await shop.UntilWrittenAfterAsync(long.Parse(token, CultureInfo.InvariantCulture));
        File.Delete(shop.PathOf("held"));
        Signal.Send(frozen.Id, Signal.Continue);
        Assert.Equal("rejected", (await shop.UntilPrintedAsync("the late write was ")).Remainder);

        // The replica that was frozen can lead again.
        foreach (var other in shop.Processes.Where(process => process != frozen))
        {
            other.Stop();
            Assert.Equal(0, await other.WaitForExitAsync());
        }

        var orders = await shop.QueryAsync("SELECT count(*) FROM orders");
        await shop.UntilAsync($"SELECT count(*) > {orders} FROM orders");
        Assert.Equal(0, await shop.QueryAsync("SELECT count(*) FROM orders WHERE note = 'late'"));
        Assert.Equal(
            0,
            await shop.QueryAsync("SELECT count(*) FROM orders a, orders b WHERE a.id < b.id AND a.token > b.token"));
        if (provider != "MariaDb")
            Assert.Equal(2, await shop.QueryAsync(CountMigrations));
    }

    [Theory]
    [InlineData("Sqlite")]
    [InlineData("Postgres")]
    public async Task The_successor_of_a_killed_migrator_completes_the_migrations(string provider)
    {
        await using var shop = new ShopReplicas(provider);
        await shop.StartServerAsync();
        var killed = shop.Start("HANG_IN_MIGRATION=1");
        await shop.UntilPrintedAsync("hanging in a migration");
        Signal.Send(killed.Id, Signal.Kill);
        await killed.WaitForExitAsync();
        if (provider == "Sqlite")
            Assert.Equal(1, await shop.QueryAsync("SELECT count(*) FROM __EFMigrationsLock"));

        await shop.UntilPrintedAsync("Application started", shop.Start());

        await shop.UntilWrittenAfterAsync(0);
        Assert.Equal(2, await shop.QueryAsync(CountMigrations));
    }
}
