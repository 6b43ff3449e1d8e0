using AspireElection.Tests.Servers;
using AspireElection.Tests.StoredData;
using AspireElection.Tests.StoredData.Stores;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Opens a database in which a release has left a row in <c>election_unfinished_migrations</c>.</summary>
public sealed class UnfinishedMigrationStoredDataTests(MariaDbServer server) : IClassFixture<MariaDbServer>
{
    private const string FixtureName = "mariadb-unfinished-migration";

    public static TheoryData<string> Releases => Fixture.ReleasesOf(FixtureName);

    [Theory, MemberData(nameof(Releases))]
    public async Task A_migration_that_failed_under_a_release_is_not_retried_until_a_build_changes_it(string release)
    {
        var store = new FailedMigrationStore(server);
        var fixture = await Fixture.LoadAsync(store, release);
        await store.RestoreAsync(fixture.Rows);

        var error = await FailAsync(server);

        Assert.Equal(500L, await server.QueryAsync("SELECT max(amount) FROM prices"));
        Assert.Contains("is blocked: Duplicate entry", error, StringComparison.Ordinal);
        await using var changed = CreateHost(server, migration => migration.Sql("DELETE FROM prices WHERE id = 2"));
        await changed.MigrateAsync();
        Assert.Equal(0L, await server.QueryAsync("SELECT count(*) FROM election_unfinished_migrations"));
    }

    /// <summary>Returns the error of one attempt of a migration that commits its first command.</summary>
    private static async Task<string?> FailAsync(MariaDbServer server)
    {
        // The row has the checksum of the SQL, which must therefore not depend on the provider's version.
        await using var host = CreateHost(server, migration =>
        {
            migration.Sql("UPDATE prices SET amount = amount * 100");
            migration.Sql("CREATE UNIQUE INDEX by_code\nON prices (code) COMMENT 'é'");
        });
        _ = host.MigrateAsync();
        var migrator = host.Node.Work.Prepare().Migrator!;
        await host.UntilAsync(() => migrator.LastError is not null, "an attempt has failed");
        return migrator.LastError;
    }

    private static ShopHost CreateHost(MariaDbServer server, Action<MigrationBuilder> change) =>
        ScriptedContext.CreateHost(
            options => options.UseMySql(server.ConnectionString, new MariaDbServerVersion("10.11")), change);

    /// <summary>A host whose migration fails never leads, so this fixture has no parts.</summary>
    private sealed class FailedMigrationStore(MariaDbServer server) : MariaDbFixtureStore(server)
    {
        public override string Name => FixtureName;

        public override async Task<FixtureHeader> RecordAsync()
        {
            await FailAsync(Server);
            return new(DateTimeOffset.UtcNow, CronTime: default, Token: 0, Parts: []);
        }
    }
}
