using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests the order of a folder's SQL files, and which pending files are late.</summary>
public sealed class SqlFileOrderTests
{
    private const string Nines = "9999999999999999999999999999999999999999999";

    [Theory]
    [InlineData("1 1.0 1.0.1 1.2 1.10 2")]
    [InlineData("1.0_tax 1.0.1_tax 1.1_tax")]
    [InlineData("release-1.0 release-1.0.1")]
    [InlineData("V1__a V1_1__b V1.2__c V1_10__d v2__e V3__f R__a R__b")]
    [InlineData("V1_init V1_1_tax V1.2_notes")]
    [InlineData("1__a 1_1__b 1.2__c")]
    [InlineData($"2_a {Nines}_b 1{Nines}_c")]
    [InlineData("Db.V1_1__a Db.V1.2__b Db.R__a")]
    public void Versions_are_compared_as_lists_of_numbers_and_repeatable_files_run_last(string names) =>
        AssertOrder(names);

    [Theory]
    [InlineData("0002_users 0002a_repair 0003_unique seed")]
    [InlineData("001_2024_prices 001_users 002_2fa 002_carts")]
    [InlineData("init seed v1_a v2_b views")]
    [InlineData("V1__a V2__b seed")]
    [InlineData("Script2 Script10 Views a b2 b10")]
    [InlineData("1_a.down 1_a.up 2_a.down 2_a.up")]
    public void Other_names_are_compared_as_text_with_numbers_by_value(string names) => AssertOrder(names);

    [Theory]
    [InlineData("001_a *002_b 003_c", true)]
    [InlineData("0002_a *0002a_repair 0003_c", true)]
    [InlineData("*V1_1__a v1.2__b", true)]
    [InlineData("*2026_01_15_a 2026_02_01_b", true)]
    [InlineData("*Script0002 Script0003", true)]
    [InlineData("001_a *002_b *003_c", false)]
    [InlineData("*002_a 002_b", false)]
    [InlineData("003_listed_first *002_b", false)]
    [InlineData("*001_a seed2 views R__5_views", false)]
    [InlineData("*R__1_a R__2_b", false)]
    [InlineData("*init v1_a", false)]
    [InlineData("*1_a.down 1_a.up 2_b.up", false)]
    [InlineData("*1_a.up 2_b.down *2_b.up", false)]
    [InlineData("*U1__a U2__b V1__a V2__b", false)]
    public void A_pending_file_is_late_only_before_an_applied_one_with_a_higher_version(string names, bool isLate)
    {
        // An asterisk marks a pending file.
        var files = names.Split(' ').Select(name => new SqlMigration($"{name.TrimStart('*')}.sql", "A")).ToList();
        var pending = SqlScript.ParsePending(
            files, isApplied: file => !names.Split(' ').Contains($"*{Path.GetFileNameWithoutExtension(file)}"));

        var error = Record.Exception(() => LateFiles.ThrowIfAny(files, pending));

        Assert.Equal(isLate, error is InvalidOperationException);
    }

    [Fact]
    public void A_folder_or_a_prefix_without_SQL_files_is_refused()
    {
        using var folder = new LockFolder();

        var inFolder = Assert.Throws<InvalidOperationException>(() => SqlMigration.InFolder(folder.Path));
        var inAssembly = Assert.Throws<InvalidOperationException>(
            () => SqlMigration.InAssembly(typeof(SqlFileOrderTests).Assembly, "Shop.Migration."));

        Assert.Contains($"{folder.Path} has no SQL files", inFolder.Message, StringComparison.Ordinal);
        Assert.Contains("no SQL files with the prefix 'Shop.Migration.'", inAssembly.Message, StringComparison.Ordinal);
    }

    private static void AssertOrder(string names)
    {
        using var folder = new LockFolder();
        var expected = names.Split(' ').Select(name => $"{name}.sql").ToList();
        expected.ForEach(name => File.WriteAllText(Path.Combine(folder.Path, name), ""));

        Assert.Equal(expected, SqlMigration.InFolder(folder.Path).Select(file => file.File));
    }
}
