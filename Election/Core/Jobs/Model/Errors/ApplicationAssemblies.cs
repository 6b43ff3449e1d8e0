using System.Text.Json;

namespace AspireElection.Jobs;

/// <summary>Distinguishes the application's assemblies from those of the platform and of its packages.</summary>
internal static class ApplicationAssemblies
{
    private static readonly Lazy<HashSet<string>> Projects = new(ReadProjects);

    /// <summary>Returns the assemblies that the application's <c>deps.json</c> lists as projects.</summary>
    /// <param name="stack">The assembly of each frame of an exception, innermost first.</param>
    public static HashSet<string> Select(List<string> stack)
    {
        // This library is a project too if the application builds it from source.
        var candidates = stack.Where(assembly => !assembly.StartsWith("AspireElection.", StringComparison.Ordinal));
        if (Projects.Value.Count > 0)
            return [.. candidates.Where(Projects.Value.Contains)];

        // Without that file, the outermost frame is most likely the job's own.
        return [.. candidates.Where(assembly => assembly.Split('.')[0] is not ("System" or "Microsoft")).TakeLast(1)];
    }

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
            // An unreadable file is treated like a missing one.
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
