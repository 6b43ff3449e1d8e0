using System.Runtime.CompilerServices;
using AspireElection.AppHost;

namespace AspireElection.Tests;

/// <summary>
/// Keeps the tests, and every process that they start, away from the proxy and the servers that a developer's shell
/// names for other applications. It also hides that a build agent is a container, in which the manual's examples would
/// refuse the file store's default folder.
/// </summary>
internal static class ShellEnvironment
{
    /// <summary>.NET reads the proxy variables once, so this must run before the first request.</summary>
    [ModuleInitializer]
    internal static void Isolate()
    {
        ProxyBypass.Apply();
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(NamesServer))
            Environment.SetEnvironmentVariable(name, null);

        Environment.SetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER", null);
        Environment.SetEnvironmentVariable("KUBERNETES_SERVICE_HOST", null);
    }

    private static bool NamesServer(string variable) =>
        variable.Equals("DATABASE_URL", StringComparison.OrdinalIgnoreCase) ||
        variable.StartsWith("PGSSL", StringComparison.Ordinal) ||
        variable is "PGREQUIRESSL" or "PGCHANNELBINDING" ||
        variable.StartsWith("ConnectionStrings__", StringComparison.OrdinalIgnoreCase);
}
