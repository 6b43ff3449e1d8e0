using System.IO.Compression;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace AspireElection.Tests.Packages;

/// <summary>Checks what a feed shows of each package.</summary>
[Collection(SdkCommands.Name)]
public sealed partial class PackageContentTests(PackageFeed feed)
{
    private static readonly string[] s_drivers =
    [
        "Microsoft.Data.SqlClient",
        "Microsoft.EntityFrameworkCore.Sqlite",
        "MySqlConnector",
        "Npgsql.EntityFrameworkCore.PostgreSQL",
    ];

    /// <summary>The projects whose packages the metapackage includes.</summary>
    internal static IReadOnlyList<string> Included { get; } =
        ["Core", "Redis", "Postgres", "Sql", "Etcd", "Kubernetes", "Quorum"];

    internal static IReadOnlyList<string> Ids { get; } =
    [
        "AspireElection",
        .. Included.Concat(["EntityFrameworkCore", "AzureBlob", "Conformance", "AspNetCore", "Aspire"])
            .Select(name => $"AspireElection.{name}"),
    ];

    [Fact]
    public async Task Packing_the_solution_creates_exactly_the_library_packages() => Assert.Equal(
        Ids.Select(id => $"{id}.{PackageFeed.Version}.nupkg").Order(StringComparer.Ordinal),
        (await feed.ListAsync()).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal));

    [Fact]
    public async Task The_metapackage_depends_on_exactly_the_included_packages() => Assert.Equal(
        Included.Select(name => $"AspireElection.{name}").Order(StringComparer.Ordinal),
        await DependenciesAsync("AspireElection"));

    [Fact]
    public async Task The_SQL_package_depends_on_no_driver() =>
        Assert.Equal(["AspireElection.Core"], await DependenciesAsync("AspireElection.Sql"));

    [Fact]
    public async Task Each_package_has_a_short_readme_with_its_name_an_example_and_no_link() =>
        Assert.All(await feed.ListAsync(), package =>
        {
            var readme = Read(package, Metadata(package, "readme"));
            Assert.StartsWith($"# {Metadata(package, "id")}\n", readme, StringComparison.Ordinal);
            Assert.Contains("```csharp", readme, StringComparison.Ordinal);
            Assert.Contains("`docs/", readme, StringComparison.Ordinal);
            // A feed cannot resolve a relative link, and the repository has no public address.
            Assert.DoesNotContain("](", readme, StringComparison.Ordinal);
            Assert.InRange(readme.Split('\n').Length, 1, 50);
        });

    /// <summary>
    /// The Aspire package's example is omitted, because it needs an AppHost and a second project. The conformance
    /// package's example is run by <see cref="CustomStoreTests"/>.
    /// </summary>
    [Fact]
    public async Task The_example_in_each_readme_compiles()
    {
        var ids = Ids.Except(["AspireElection.Aspire", "AspireElection.Conformance"]).ToList();
        var folder = await feed.CreateProjectAsync(
            "Readmes",
            "Microsoft.NET.Sdk.Web",
            [.. ids, .. s_drivers.Select(PackageFeed.Current)],
            """
            return;

            internal abstract class QueueReader : BackgroundService;

            internal abstract class ShopContext
            {
                public abstract Task DeleteExpiredAsync(CancellationToken cancellationToken);
            }
            """);
        foreach (var package in (await feed.ListAsync()).Where(p => ids.Contains(Metadata(p, "id"))))
        {
            var name = Metadata(package, "id").Replace('.', '_') + "_Example";
            var example = Read(package, "README.md").Split("```csharp\n")[1].Split("```")[0].Split("\n\n", 2);
            var types = TypeDeclaration().Match(example[1]) is { Success: true } type ? type.Index : example[1].Length;
            await File.WriteAllTextAsync($"{folder}/{name}.cs", $$"""
                {{example[0]}}
                namespace {{name}};
                internal static class Readme
                {
                    public static async Task RunAsync(string[] args) { {{example[1][..types]}} }
                }
                {{example[1][types..]}}
                """);
        }

        await Command.SucceedAsync("dotnet", ["build", folder, "-v", "q"]);
    }

    [Fact]
    public async Task Each_package_has_different_tags()
    {
        var tags = (await feed.ListAsync()).Select(package => Metadata(package, "tags")).ToList();

        Assert.All(tags, list => Assert.StartsWith("leader-election ", list, StringComparison.Ordinal));
        Assert.Distinct(tags);
    }

    private async Task<IEnumerable<string>> DependenciesAsync(string id) =>
        XDocument.Parse(Read((await feed.ListAsync()).Single(package => Metadata(package, "id") == id), ".nuspec"))
            .Descendants().Where(element => element.Name.LocalName == "dependency")
            .Select(dependency => dependency.Attribute("id")!.Value).Order(StringComparer.Ordinal);

    private static string Metadata(string package, string name) =>
        XDocument.Parse(Read(package, ".nuspec")).Descendants().Single(e => e.Name.LocalName == name).Value;

    private static string Read(string package, string suffix)
    {
        using var archive = ZipFile.OpenRead(package);
        using var reader =
            new StreamReader(archive.Entries.Single(e => e.FullName.EndsWith(suffix, StringComparison.Ordinal)).Open());
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"^(\w+ )*class ", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();
}
