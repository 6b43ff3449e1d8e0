using AspireElection.AppHost;

namespace AspireElection.Tests.AppHost;

/// <summary>Tests when a replica can start from its built assembly and when it must be rebuilt.</summary>
public sealed class BuiltProgramTests : IDisposable
{
    private static readonly DateTime s_buildTime = new(2026, 1, 2, 0, 0, 0, DateTimeKind.Utc);
    private readonly string folder = Directory.CreateTempSubdirectory("election-built-").FullName;

    public BuiltProgramTests()
    {
        Write(
            "App/App.csproj",
            """<Project><ItemGroup><ProjectReference Include="..\Library\Library.csproj" /></ItemGroup></Project>""");
        Write("App/Program.cs", "");
        Write("Library/Library.csproj", "<Project />");
        Write("Library/Parts/Part.cs", "");
        Write("Other/Other.cs", "", s_buildTime.AddHours(1));
    }

    [Fact]
    public void A_project_whose_files_are_older_than_the_build_is_unchanged() => Assert.True(IsUnchanged());

    [Theory]
    [InlineData("App/Program.cs")]
    [InlineData("App/App.csproj")]
    [InlineData("App/New.cs")]
    [InlineData("Library/Parts/Part.cs")]
    public void An_edit_after_the_build_is_detected_in_the_project_and_its_references(string file)
    {
        Write(file, file.EndsWith("csproj", StringComparison.Ordinal) ? "<Project />" : "", s_buildTime.AddSeconds(1));
        Assert.False(IsUnchanged());
    }

    [Fact]
    public void A_project_with_an_unresolved_reference_counts_as_changed()
    {
        Write(
            "App/App.csproj",
            """<Project><ItemGroup><ProjectReference Include="$(Elsewhere)/Library.csproj" /></ItemGroup></Project>""");
        Assert.False(IsUnchanged());
    }

    [Theory]
    [InlineData("DOTNET_WATCH", "1")]
    [InlineData("DOTNET_WATCH", "true")]
    [InlineData("DEBUG_SESSION_PORT", "127.0.0.1:1")]
    public void The_prebuilt_assembly_is_not_used_under_dotnet_watch_or_an_IDE(string setting, string value)
    {
        Assert.Equal(1, CountAddedAnnotations(""));
        Assert.Equal(0, CountAddedAnnotations($"--{setting}={value}"));
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    /// <summary>Counts the annotations that <see cref="BuiltProgram.WithPrebuiltAssembly"/> adds.</summary>
    private int CountAddedAnnotations(string flag)
    {
        var project =
            DistributedApplication.CreateBuilder([flag]).AddProject("app", Path.Combine(folder, "App", "App.csproj"));
        var before = project.Resource.Annotations.Count;
        return project.WithPrebuiltAssembly().Resource.Annotations.Count - before;
    }

    private bool IsUnchanged() => BuiltProgram.IsUnchanged(Path.Combine(folder, "App", "App.csproj"), s_buildTime);

    private void Write(string file, string text, DateTime? time = null)
    {
        var path = Path.Combine(folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        File.SetLastWriteTimeUtc(path, time ?? s_buildTime.AddHours(-1));
    }
}
