namespace AspireElection.Tests.Conventions;

/// <summary>Reads the README and the pages in <c>docs/</c>, by their paths from the repository's root.</summary>
internal static class Manual
{
    public static IEnumerable<string> Pages => In("docs").Prepend("README.md");

    public static IEnumerable<string> In(string folder) =>
        Directory.EnumerateFiles(Path.Combine(SourceFolder.Root, folder), "*.md", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(SourceFolder.Root, file).Replace('\\', '/'))
            .Order(StringComparer.Ordinal);

    public static string Read(string page) =>
        File.ReadAllText(Path.Combine(SourceFolder.Root, page)).ReplaceLineEndings("\n");
}
