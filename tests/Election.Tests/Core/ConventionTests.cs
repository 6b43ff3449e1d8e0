using System.Text.RegularExpressions;
using System.Xml.Linq;
using AspireElection.Tests.Mistakes;

namespace AspireElection.Tests.Core;

/// <summary>What keeps stores and core apart.</summary>
public sealed partial class ConventionTests
{
    private static readonly string Election = Path.Combine(SourceFolder.Root, "Election");

    public static TheoryData<string> Stores => [.. Directory.GetDirectories(Path.Combine(Election, "Core", "Stores")).Select(d => $"Core/Stores/{Path.GetFileName(d)}"), "Redis", "Postgres", "Etcd", "Kubernetes", "Quorum"];

    [Theory]
    [MemberData(nameof(Stores))]
    public void A_store_uses_the_contracts_time_and_its_client_and_nothing_else_of_the_library(string store)
    {
        var folder = Path.Combine(Election, store);
        // Only extension methods that make a store known to a host or count a refused write may look further.
        var foreign = OfStore(folder)
            .Where(file => !Path.GetFileName(file).EndsWith("Extensions.cs", StringComparison.Ordinal))
            .SelectMany(file => Usings().Matches(File.ReadAllText(file)).Select(m => (File: Path.GetFileName(file), Used: m.Groups[1].Value)))
            .Where(u => u.Used.StartsWith("AspireElection", StringComparison.Ordinal))
            .Where(u => u.Used is not "AspireElection.Timing" && !$"{u.Used}.".StartsWith($"AspireElection.Stores.{Path.GetFileName(store)}.", StringComparison.Ordinal))
            .Select(u => $"{u.File} uses {u.Used}");
        Assert.Empty(foreign);
        var core = OfStore(folder).Where(file => CoreTypes().IsMatch(File.ReadAllText(file))).Select(Path.GetFileName);
        Assert.Empty(core);
    }

    [Fact]
    public void The_core_does_not_leave_its_context()
    {
        var leaving = Sources(Path.Combine(Election, "Core"))
            .Where(file => !file.Contains($"{Path.DirectorySeparatorChar}Stores{Path.DirectorySeparatorChar}", StringComparison.Ordinal))
            .Where(file => Leaves().IsMatch(File.ReadAllText(file)))
            .Select(Path.GetFileName);
        Assert.Empty(leaving);
    }

    [Fact]
    public void Types_are_sealed_abstract_or_static()
    {
        var open = LibraryAssemblies.All.SelectMany(a => a.GetTypes())
            .Where(t => t is { IsClass: true, IsSealed: false, IsAbstract: false } && t.Namespace?.StartsWith("AspireElection", StringComparison.Ordinal) == true)
            .Where(t => !t.Name.Contains('<', StringComparison.Ordinal))
            .Select(t => t.FullName);
        Assert.Empty(open);
    }

    /// <summary>Raised in one place alone, a project would be generated and run by another version than its packages are of, without an error.</summary>
    [Fact]
    public void The_sdk_of_the_AppHost_is_of_its_packages_version()
    {
        var packages = XDocument.Load(Path.Combine(SourceFolder.Root, "Directory.Packages.props")).Descendants("PackageVersion")
            .Where(p => p.Attribute("Include")!.Value.StartsWith("Aspire.", StringComparison.Ordinal))
            .Select(p => p.Attribute("Version")!.Value);
        var sdk = XDocument.Load(Path.Combine(SourceFolder.Root, "AppHost", "AppHost.csproj")).Root!.Attribute("Sdk")!.Value;
        Assert.Equal([sdk.Split('/')[1]], packages.Distinct());
    }

    /// <summary>Fenced writes and migrations lie beside a store: they serve users, whichever store they elect in.</summary>
    private static IEnumerable<string> OfStore(string folder) =>
        Sources(folder).Where(f => Path.GetFileName(Path.GetDirectoryName(f)) is not ("Fencing" or "Migrations"));

    private static IEnumerable<string> Sources(string folder) => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories);

    [GeneratedRegex(@"^using (?:static )?([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Usings();

    [GeneratedRegex(@"\b(LeaderLoop|MemberHeartbeat|SeatObserver|StoreHealth|ElectionOptions|new Candidate)\b")]
    private static partial Regex CoreTypes();

    [GeneratedRegex(@"ConfigureAwait|Task\.Run\b|\.ReadAllAsync\(c")]
    private static partial Regex Leaves();
}
