using System.Diagnostics;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.AppHost;

/// <summary>A temporary copy of the demo. It references the repository's library, which is already built.</summary>
internal sealed partial class DemoCopy : IDisposable
{
    private static readonly string[] s_folders = ["AppHost", "Workers", "Dashboard", "ServiceDefaults", "DemoPlumbing"];
    private static readonly TimeSpan s_buildTimeout = TimeSpan.FromMinutes(8);

    private readonly string root = Directory.CreateTempSubdirectory("edited-demo-").FullName;

    public DemoCopy()
    {
        var source = SourceFolder.Root;
        var files = s_folders
            .SelectMany(folder => Directory.GetFiles(Path.Combine(source, folder), "*", SearchOption.AllDirectories))
            .Concat(Directory.GetFiles(source, "Directory.*"))
            .Append(Path.Combine(source, "global.json"));
        foreach (var file in files)
        {
            var text = LibraryPath().Replace(File.ReadAllText(file), _ => $"{source}/Election/");
            Write(Path.GetRelativePath(source, file), text);
        }

        // Aspire saves generated passwords, which must not replace those of the developer's own demo.
        Replace("AppHost/AppHost.csproj", "</UserSecretsId>", "-copy</UserSecretsId>");
    }

    public string PathOf(string file) => Path.Combine(root, file);

    public void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }

    public void Replace(string file, string original, string replacement)
    {
        var text = File.ReadAllText(PathOf(file));
        Assert.Contains(original, text, StringComparison.Ordinal);
        Write(file, text.Replace(original, replacement, StringComparison.Ordinal));
    }

    /// <summary>Builds the AppHost, which builds the other projects when it starts.</summary>
    public async Task BuildAsync()
    {
        var start = new ProcessStartInfo("dotnet", ["build", PathOf("AppHost"), "-v:q", "-nodeReuse:false"])
        {
            RedirectStandardOutput = true,
        };
        using var build = Process.Start(start)!;
        try
        {
            var output = await build.StandardOutput.ReadToEndAsync().WaitAsync(s_buildTimeout);
            await build.WaitForExitAsync().WaitAsync(s_buildTimeout);
            Assert.True(build.ExitCode == 0, output);
        }
        finally
        {
            build.Kill();
        }
    }

    public AppHostProcess Start(params string[] args) =>
        new(PathOf("artifacts/bin/AppHost/debug/AppHost.dll"), new Dictionary<string, string>(), args);

    public void Dispose() => Directory.Delete(root, recursive: true);

    [GeneratedRegex(@"(\.\./)+Election/")]
    private static partial Regex LibraryPath();
}
