using System.Xml.Linq;

namespace AspireElection.AppHost;

/// <summary>Starts a project from the assembly that was built together with this AppHost.</summary>
internal static class BuiltProgram
{
    /// <summary>
    /// The marker file that the AppHost's build writes to its output folder last, after building the referenced
    /// projects.
    /// </summary>
    private const string BuildStamp = "built";

    /// <summary>
    /// Starts the project from its built assembly instead of with <c>dotnet run</c>, which evaluates the project again
    /// for each replica and takes seconds for four concurrent processes.
    /// </summary>
    /// <remarks>
    /// Aspire still uses <c>dotnet run</c> if the assembly is missing or older than its sources. An IDE and <c>dotnet
    /// watch</c> launch projects themselves.
    /// </remarks>
    public static IResourceBuilder<ProjectResource> WithPrebuiltAssembly(this IResourceBuilder<ProjectResource> project)
    {
        var configuration = project.ApplicationBuilder.Configuration;
        if (configuration["DOTNET_WATCH"] is "1" or "true" ||
            !string.IsNullOrEmpty(configuration["DEBUG_SESSION_PORT"])) return project;

        // The build output has one folder per project, with one subfolder per configuration.
        var outputFolder = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        var outputRoot = outputFolder.Parent!.Parent!.FullName;
        var projectPath = project.Resource.GetProjectMetadata().ProjectPath;
        var name = Path.GetFileNameWithoutExtension(projectPath);
        var assemblyPath = Path.Combine(outputRoot, name, outputFolder.Name, $"{name}.dll");
        var stamp = Path.Combine(outputRoot, "AppHost", outputFolder.Name, BuildStamp);
#pragma warning disable ASPIREEXTENSION001 // Experimental API. Without arguments, the project starts as usual.
        return project.WithLaunchToolArgs(
            start =>
            {
                if (File.Exists(assemblyPath) &&
                    IsUnchanged(projectPath, File.GetLastWriteTimeUtc(stamp))) start.Args.Add(assemblyPath);
            },
            showInCommandLine: false);
#pragma warning restore ASPIREEXTENSION001
    }

    /// <summary>
    /// Returns whether no file of the project or of its references and imports is newer than <paramref name="time"/>.
    /// Returns false if a project file is not found, which leaves it to the build to report the problem.
    /// </summary>
    public static bool IsUnchanged(string project, DateTime time)
    {
        if (!File.Exists(project)) return false;
        var folder = Path.GetDirectoryName(project)!;
        return Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .All(file => File.GetLastWriteTimeUtc(file) <= time)
            && XDocument.Load(project).Descendants()
                .Select(FindReference)
                .OfType<string>()
                .All(reference => IsUnchanged(Path.GetFullPath(reference, folder), time));
    }

    private static string? FindReference(XElement element)
    {
        var path = element.Name.LocalName switch
        {
            "ProjectReference" => element.Attribute("Include"),
            "Import" => element.Attribute("Project"),
            _ => null,
        };
        return path?.Value.Replace("$(MSBuildThisFileDirectory)", "", StringComparison.Ordinal).Replace('\\', '/');
    }
}
