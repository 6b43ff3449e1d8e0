using System.Text.Json;

namespace AspireElection.Jobs;

/// <summary>Distinguishes the application's assemblies from those of the platform and of its packages.</summary>
internal static class ApplicationAssemblies
{
    private static readonly Lazy<HashSet<string>> Projects = new(ReadProjects);

    public static bool IsPlatform(string assembly) =>
        assembly.Split('.')[0] is "System" or "Microsoft" or "AspireElection";

    /// <summary>Whether the application's <c>deps.json</c> lists the assembly as the output of a project.</summary>
    public static bool IsProject(string assembly) => Projects.Value.Contains(assembly);

    /// <summary>Returns no names for an application that was published as a single file.</summary>
    private static HashSet<string> ReadProjects()
    {
        // The application's file comes before those of the frameworks.
        var path = (AppContext.GetData("APP_CONTEXT_DEPS_FILES") as string)?.Split(';')[0];
        if (!File.Exists(path))
            return [];

        try
        {
            using var file = File.OpenRead(path);
            using var manifest = JsonDocument.Parse(file);
            return [.. ListProjects(manifest.RootElement)];
        }
        catch (Exception)
        {
            // The failure of a job must be recorded, with or without the frames of other projects.
            return [];
        }
    }

    private static IEnumerable<string> ListProjects(JsonElement manifest) =>
        from target in manifest.GetProperty("targets").EnumerateObject()
        from library in target.Value.EnumerateObject()
        where manifest.GetProperty("libraries").GetProperty(library.Name).GetProperty("type").ValueEquals("project")
        where library.Value.TryGetProperty("runtime", out _)
        from asset in library.Value.GetProperty("runtime").EnumerateObject()
        select Path.GetFileNameWithoutExtension(asset.Name);
}
