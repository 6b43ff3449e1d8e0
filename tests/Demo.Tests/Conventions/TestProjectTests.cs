using System.Xml.Linq;

namespace AspireElection.Tests.Conventions;

/// <summary>The commands list the test projects by hand, so a new one would otherwise never run.</summary>
public sealed class TestProjectTests
{
    [Fact]
    public void Every_test_project_is_run_by_a_command()
    {
        var folders = FindTestProjects();
        Assert.Contains("tests/Election.Tests", folders);

        var neverRun = folders.Where(folder => !IsRunDirectly(folder) && !IsRunByPackagingTest(folder)).ToList();

        Assert.True(
            neverRun.Count == 0,
            $"No command runs {string.Join(", ", neverRun)}. List it as tests/README.md describes, " +
            "or run it from a test in tests/Packaging.Tests.");
    }

    /// <summary>Returns the folders of the test projects, relative to the root of the repository.</summary>
    private static List<string> FindTestProjects() =>
    [
        .. from folder in Directory.GetDirectories(SourceFolder.Root)
           let name = Path.GetFileName(folder)
           where name != "artifacts" && !name.StartsWith('.')
           from project in Directory.GetFiles(folder, "*.csproj", SearchOption.AllDirectories)
           where IsTestProject(XDocument.Load(project))
           select Path.GetRelativePath(SourceFolder.Root, Path.GetDirectoryName(project)!).Replace('\\', '/'),
    ];

    private static bool IsTestProject(XDocument project)
    {
        var isDeclared = project.Descendants("IsTestProject").Any(property => property.Value == "true");
        var packages = project.Descendants("PackageReference").Select(package => package.Attribute("Include")?.Value);
        return isDeclared || packages.Contains("xunit.v3");
    }

    /// <summary>
    /// Whether the solution builds the project, a shard runs it, and <c>dotnet test</c> runs any quick tests in it.
    /// </summary>
    private static bool IsRunDirectly(string folder)
    {
        var isInSolution = Read("AspireElection.sln").Replace('\\', '/')
            .Contains($"\"{folder}/", StringComparison.Ordinal);
        var suites = Read("eng/shards.txt").Split('\n')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(row => row.Length > 3 && row[2].Split(',').Any(name => folder == $"tests/{name}.Tests"))
            .Select(row => row[3])
            .ToList();
        var hasQuickTests = suites.Exists(suite => suite is "logic" or "smoke");
        var isInDotnetTest =
            Read("Directory.Solution.targets").Contains($"{folder}/*.csproj", StringComparison.Ordinal) &&
            Read($"{folder}/{Path.GetFileName(folder)}.csproj").Contains("QuickTests.props", StringComparison.Ordinal);
        return isInSolution && suites.Count > 0 && isInDotnetTest == hasQuickTests;
    }

    /// <summary>Whether a test of the packaging suite names the project, in order to start it as a process.</summary>
    private static bool IsRunByPackagingTest(string folder)
    {
        string[] literals = [$"\"{folder}\"", $"Sample = \"{Path.GetFileName(folder)}\""];
        var tests = Directory.GetFiles(
            Path.Combine(SourceFolder.Root, "tests", "Packaging.Tests"), "*.cs", SearchOption.AllDirectories);
        return tests.Select(File.ReadAllText).Any(source => literals.Any(source.Contains));
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(SourceFolder.Root, path));
}
