using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace AspireElection.Tests.Conventions;

/// <summary>Enforces the conventions of the source tree, such as the separation of the stores from the core.</summary>
public sealed partial class ConventionTests
{
    private static readonly string Election = Path.Combine(SourceFolder.Root, "Election");

    public static TheoryData<string> Stores =>
    [
        .. Directory.GetDirectories(Path.Combine(Election, "Core", "Stores"))
            .Select(d => $"Core/Stores/{Path.GetFileName(d)}")
            .Where(folder => folder is not ("Core/Stores/Contracts" or "Core/Stores/Shared")),
        "Redis",
        "Postgres",
        "Etcd",
        "Kubernetes",
        "Quorum",
        "Sql",
        "AzureBlob",
    ];

    [Theory]
    [MemberData(nameof(Stores))]
    public void A_store_depends_only_on_the_contracts_the_Timing_namespace_and_its_own_client_library(string store)
    {
        var folder = Path.Combine(Election, store);
        // A store's extension methods may use other namespaces, because they register the store with a host or count a
        // rejected write.
        var forbidden = StoreSources(folder)
            .Where(file => !Path.GetFileName(file).EndsWith("Extensions.cs", StringComparison.Ordinal))
            .SelectMany(file =>
                Usings().Matches(File.ReadAllText(file))
                    .Select(m => (File: Path.GetFileName(file), Used: m.Groups[1].Value)))
            .Where(u => u.Used.StartsWith("AspireElection", StringComparison.Ordinal))
            .Where(u =>
                u.Used is not ("AspireElection.Timing" or "AspireElection.Stores.Records") &&
                !$"{u.Used}.".StartsWith($"AspireElection.Stores.{Path.GetFileName(store)}.", StringComparison.Ordinal))
            .Select(u => $"{u.File} uses {u.Used}");
        Assert.Empty(forbidden);
        var core =
            StoreSources(folder).Where(file => CoreTypes().IsMatch(File.ReadAllText(file))).Select(Path.GetFileName);
        Assert.Empty(core);
    }

    [Fact]
    public void Core_code_never_leaves_its_synchronization_context()
    {
        var violations = Sources(Path.Combine(Election, "Core"))
            .Where(file =>
                !file.Contains(
                    $"{Path.DirectorySeparatorChar}Stores{Path.DirectorySeparatorChar}", StringComparison.Ordinal))
            .Where(file => Path.GetFileName(file) != "ElectionThreads.cs")
            .Where(file => ContextEscapes().IsMatch(File.ReadAllText(file)))
            .Select(Path.GetFileName);
        Assert.Empty(violations);
    }

    [Fact]
    public void Core_code_neither_branches_on_the_store_kind_nor_refers_to_TestElection()
    {
        var offenders = Sources(Path.Combine(Election, "Core"))
            .Where(file => Path.GetFileName(Path.GetDirectoryName(file)) != "Testing")
            .Where(file => CodeOf(file).Any(StoreSpecialCases().IsMatch));
        Assert.Empty(offenders);
    }

    /// <summary><c>dotnet format</c> does not enforce <c>max_line_length</c>.</summary>
    [Fact]
    public void No_line_of_CSharp_exceeds_120_columns()
    {
        string[] folders =
        [
            "Election", "AppHost", "ServiceDefaults", "Workers", "Dashboard", "DemoPlumbing", "samples", "tests",
            "benchmarks",
        ];
        var longLines = folders.SelectMany(folder => Sources(Path.Combine(SourceFolder.Root, folder)))
            .SelectMany(file => File.ReadLines(file).Index()
                .Where(line => line.Item.Length > 120)
                .Select(line => $"{file}:{line.Index + 1}"));
        Assert.Empty(longLines);
    }

    [Fact]
    public void Types_are_sealed_abstract_or_static()
    {
        var open = LibraryAssemblies.All.SelectMany(a => a.GetTypes())
            .Where(t =>
                t is { IsClass: true, IsSealed: false, IsAbstract: false } &&
                t.Namespace?.StartsWith("AspireElection", StringComparison.Ordinal) == true)
            .Where(t => !t.Name.Contains('<', StringComparison.Ordinal))
            .Where(t => t.BaseType != typeof(System.Reflection.DispatchProxy))
            .Select(t => t.FullName);
        Assert.Empty(open);
    }

    /// <summary>Otherwise the AppHost would silently run on the control plane of another version.</summary>
    [Fact]
    public void All_Aspire_packages_have_one_version()
    {
        var packages = XDocument.Load(Path.Combine(SourceFolder.Root, "Directory.Packages.props"))
            .Descendants("PackageVersion")
            .Where(p => p.Attribute("Include")!.Value.StartsWith("Aspire.", StringComparison.Ordinal))
            .Select(p => p.Attribute("Version")!.Value);
        Assert.Single(packages.Distinct());
    }

    /// <summary>
    /// Lists the source files of a store, except for fenced writes and migrations: those share its folder but serve
    /// applications regardless of the store that runs the election.
    /// </summary>
    private static IEnumerable<string> StoreSources(string folder) =>
        Sources(folder).Where(f => Path.GetRelativePath(folder, f).Split(Path.DirectorySeparatorChar)[0]
            is not ("Fencing" or "Migrations" or "Caching"));

    private static IEnumerable<string> Sources(string folder) =>
        Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories);

    private static IEnumerable<string> CodeOf(string file) =>
        File.ReadLines(file).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal));

    [GeneratedRegex("""\bKind(:| ==| !=| is( not)?) \(?"|\bTestElection\b""")]
    private static partial Regex StoreSpecialCases();

    [GeneratedRegex(@"^using (?:static )?([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Usings();

    [GeneratedRegex(@"\b(LeaderLoop|MemberHeartbeat|LeaseObserver|StoreHealth|ElectionOptions|new Candidate)\b")]
    private static partial Regex CoreTypes();

    [GeneratedRegex(@"ConfigureAwait(?!.*ContinueOnCapturedContext)|Task\.Run\b|\.ReadAllAsync\(c\w*\)")]
    private static partial Regex ContextEscapes();
}
