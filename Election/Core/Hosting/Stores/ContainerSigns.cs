namespace AspireElection.Hosting;

/// <summary>Detects an application that is deployed in a container, and so has a private temporary folder.</summary>
/// <remarks>
/// Files such as <c>/.dockerenv</c> are not used. They also exist if the whole machine is a container, as a build agent
/// often is, and its processes do share their temporary folder.
/// </remarks>
internal static class ContainerSigns
{
    private const string Image = "DOTNET_RUNNING_IN_CONTAINER";
    private const string Pod = "KUBERNETES_SERVICE_HOST";

    /// <summary>Returns what shows that this process runs in a container, for an error message, or null.</summary>
    public static string? Find()
    {
        if (Environment.GetEnvironmentVariable(Image)?.ToUpperInvariant() is "TRUE" or "1")
            return $"{Image} is set";

        if (!string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Pod)))
            return $"{Pod} is set";

        // The entry point of an image is the first process, whichever base image it has.
        return Environment.ProcessId == 1 ? "its process ID is 1" : null;
    }
}
