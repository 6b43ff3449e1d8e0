using System.Security.Cryptography;
using System.Text;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests late files, copies and subfolders, which are refused depending on what was applied.</summary>
public sealed class SqlFolderTests(PostgresServer postgres) : SqlFileFacts(postgres), IDisposable
{
    private const string Double = "UPDATE prices SET cents = cents * 2";
    private const string Raise = "UPDATE prices SET cents = cents + 1";

    private readonly LockFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_late_file_is_refused_until_the_marker_or_the_option_allows_it(bool usesMarker)
    {
        Write("1.sql", Prices);
        Write("3.sql", Double);
        Assert.Null(await StartAsync());
        Write("2.sql", Raise);

        var error = await StartAsync();

        Assert.StartsWith("2.sql: its version is lower than that of 3.sql", error, StringComparison.Ordinal);
        Assert.Equal(200, await QueryAsync("TABLE prices"));

        if (usesMarker)
            Write("2.sql", $"-- aspire-election:allow late\n{Raise}");
        Assert.Null(await StartAsync(options => options.AllowLateFiles = !usesMarker));
        Assert.Equal(201, await QueryAsync("TABLE prices"));
    }

    [Fact]
    public async Task A_file_is_not_late_if_the_higher_version_is_another_steps_or_was_removed()
    {
        Write("main/1.sql", Prices);
        Write("main/9.sql", Raise);
        Write("seed/8.sql", "ANALYZE");
        Assert.Null(await StartAsync(folders: ["main", "seed"]));
        File.Delete(Path.Combine(_folder.Path, "main/9.sql"));
        Write("main/2.sql", Double);

        Assert.Null(await StartAsync(folders: ["main", "seed"]));

        Assert.Equal(202, await QueryAsync("TABLE prices"));
    }

    [Theory]
    [InlineData(true, "-- aspire-election:allow copy")]
    [InlineData(false, "-- aspire-election:not-renamed")]
    public async Task A_copy_of_an_applied_or_earlier_file_runs_only_with_a_marker(bool isApplied, string marker)
    {
        Write("a/1.sql", Prices);
        Write("a/2.sql", Double);
        if (isApplied)
            Assert.Null(await StartAsync(folders: ["a"]));
        Write("b/3.sql", Double);

        Assert.StartsWith("3.sql: it equals 2.sql", await StartAsync(folders: ["a", "b"]), StringComparison.Ordinal);
        Assert.Equal(isApplied, await QueryAsync("SELECT to_regclass('prices') IS NOT NULL"));

        Write("b/3.sql", $"{marker}\n{Double}");
        Assert.Null(await StartAsync(folders: ["a", "b"]));
        Assert.Equal(400, await QueryAsync("TABLE prices"));
    }

    [Fact]
    public async Task A_file_may_equal_a_rollback_or_a_file_without_effect()
    {
        Write("1.up.sql", Prices);
        Write("1.down.sql", Double);
        Write("2.up.sql", Double);
        Write("3.up.sql", "SELECT 'skipped'");
        Write("4.up.sql", "SELECT 'skipped'");

        Assert.Null(await StartAsync());

        Assert.Equal(200, await QueryAsync("TABLE prices"));
    }

    [Fact]
    public async Task A_build_that_only_adds_a_file_in_a_subfolder_is_refused_until_the_option_ignores_it()
    {
        Write("1.sql", Prices);
        Assert.Null(await StartAsync());
        Write("2027/q1/2.sql", Double);

        var error = await StartAsync(options => options.IgnoredSubfolders.Add("20"));

        Assert.StartsWith("2027/q1/2.sql is in a subfolder", error, StringComparison.Ordinal);
        Assert.Contains("IgnoredSubfolders.Add(\"2027/q1\")", error, StringComparison.Ordinal);
        Assert.Null(await StartAsync(options => options.IgnoredSubfolders.Add("2027")));
        Assert.Equal(100, await QueryAsync("TABLE prices"));
    }

    [Fact]
    public async Task A_subfolder_is_accepted_if_another_step_reads_it_or_its_files_were_applied()
    {
        Write("1.sql", Prices);
        Write("seed/2.sql", Double);
        Write("down/1.down.sql", "DROP TABLE prices");
        Write(".history/1.sql", "DROP TABLE prices");

        Assert.Null(await StartAsync(folders: ["", "seed"]));
        Write("3.sql", Raise);
        Assert.Null(await StartAsync());

        Assert.Equal(201, await QueryAsync("TABLE prices"));
    }

    [Fact]
    public async Task Applied_files_that_would_be_refused_or_ordered_differently_do_not_stop_later_ones()
    {
        Write("V1__prices.sql", Prices);
        Assert.Null(await StartAsync());
        string[] names = ["B1__all.sql", "R__a.sql", "V2__a.sql", "V2__a_rollback.sql", "beforeClean.sql"];
        const string Text = "SELECT '${name}';\n-- +goose Dwon\n-- DOWN\nDROP TABLE prices";
        var checksum = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Text)));
        foreach (var name in names)
        {
            Write(name, Text);
            await QueryAsync($"INSERT INTO applied_migrations VALUES ('{name}', '{checksum}', 1, 'old')");
        }

        Assert.Null(await StartAsync());
        Write("V3__raise.sql", Raise);
        Assert.Null(await StartAsync());

        Assert.Equal(101, await QueryAsync("TABLE prices"));
    }

    private void Write(string name, string sql)
    {
        var path = Path.Combine(_folder.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, sql);
    }

    /// <summary>Starts a replica with one step per folder, and returns its error, or null if it has migrated.</summary>
    private async Task<string?> StartAsync(Action<SqlMigrationOptions>? configure = null, string[]? folders = null)
    {
        await using var replica = new Replica("node", Store, election =>
        {
            election.Services.AddSingleton(_ => NpgsqlDataSource.Create(ConnectionString));
            foreach (var folder in folders ?? [""])
                election.AddSqlMigrations(Path.Combine(_folder.Path, folder), configure ?? (_ => { }));
        });
        var waiting = replica.WaitForAsync();
        // The job's state shows no error while a retry runs.
        var migrator = replica.Node.Work.Workload.Migrator!;
        await Wait.UntilAsync(
            () => waiting.IsCompleted || migrator.LastError is not null,
            "the migrations end",
            within: TimeSpan.FromMinutes(1));
        return waiting.IsCompletedSuccessfully ? null : migrator.LastError ?? "the wait has failed";
    }
}
