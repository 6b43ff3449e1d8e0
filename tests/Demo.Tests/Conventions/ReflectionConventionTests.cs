using System.Text.RegularExpressions;

namespace AspireElection.Tests.Conventions;

/// <summary>
/// The tests with the newest dependencies discover the non-public members that the library uses, from its unsafe
/// accessors and its static fields. They would miss a member that is looked up in a method.
/// </summary>
public sealed partial class ReflectionConventionTests
{
    [Fact]
    public void Every_non_public_member_that_is_found_by_reflection_is_kept_in_a_static_field()
    {
        var library = Path.Combine(SourceFolder.Root, "Election");
        var lookups = Directory.EnumerateFiles(library, "*.cs", SearchOption.AllDirectories)
            .Where(file => !Path.GetRelativePath(library, file).Split(Path.DirectorySeparatorChar).Contains("obj"))
            // The cache inspects the types of the application's values, not those of a dependency.
            .Where(file => !file.Contains(Path.Combine("Caching", "Json"), StringComparison.Ordinal))
            .Where(file => !file.Contains(Path.Combine("Caching", "Comparison"), StringComparison.Ordinal))
            // These inspect the application's job classes.
            .Where(file => Path.GetFileName(file) is not ("JobFields.cs" or "UnboundMembers.cs"))
            .Select(File.ReadAllText)
            .Where(source => NonPublicAccess().IsMatch(source))
            .SelectMany(source => source.Split(';'))
            .Where(statement => Lookup().IsMatch(statement) && !PublicLookup().IsMatch(statement))
            .ToList();

        Assert.NotEmpty(lookups);
        Assert.All(lookups, statement => Assert.Matches(@"static (readonly \w+Info\?|FieldInfo\? Field\()", statement));
    }

    /// <summary>A type that is found by its name may be internal, even if its members are public.</summary>
    [GeneratedRegex(@"NonPublic|\.GetType\([^)]|\.Get(Runtime|Declared)")]
    private static partial Regex NonPublicAccess();

    [GeneratedRegex(@"\.Get(Runtime|Declared)?(Field|Property|Properties|Method|Constructor|Event|Member)s?\(")]
    private static partial Regex Lookup();

    /// <summary>Public members of an optional driver, which Inspector.cs.txt checks, or of the fake clock.</summary>
    [GeneratedRegex(@"GetMethod\(""(ClearPool|OpenAsync|Advance)""")]
    private static partial Regex PublicLookup();
}
