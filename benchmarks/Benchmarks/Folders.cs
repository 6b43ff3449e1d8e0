namespace AspireElection.Benchmarks;

/// <summary>The paths of the repository and of the benchmark results.</summary>
internal static class Folders
{
    public static string Root { get; } = FindRoot();

    /// <summary>The benchmark results under version control, which a <c>--quick</c> run is compared with.</summary>
    public static string CommittedFile => Path.Combine(Root, "benchmarks", "Benchmarks", "committed.json");

    public static string CommittedPage => Path.Combine(Root, "docs", "reference", "benchmarks.md");

    public static string CommittedMethodPage => Path.Combine(Root, "benchmarks", "README.md");

    /// <summary>
    /// The path, without a file extension, of the last full benchmark run's results. A partial run does not replace
    /// them.
    /// </summary>
    public static string Full => Artifact("bench");

    public static string Quick => Artifact("bench-quick");

    public static string Partial => Artifact("bench-part");

    private static string Artifact(string name) =>
        Path.Combine(Directory.CreateDirectory(Path.Combine(Root, "artifacts")).FullName, name);

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "AspireElection.sln")))
                return folder.FullName;
        }

        throw new InvalidOperationException(
            "AspireElection.sln was not found in any parent of the benchmark's folder.");
    }
}
