using System.Runtime.CompilerServices;
using AspireElection.AppHost;

namespace AspireElection.Tests;

/// <summary>
/// Keeps the tests, and every process that they start, away from the proxy and the servers that a developer's shell
/// names for other applications.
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
    }

    private static bool NamesServer(string variable) =>
        variable.Equals("DATABASE_URL", StringComparison.OrdinalIgnoreCase) ||
        variable.StartsWith("ConnectionStrings__", StringComparison.OrdinalIgnoreCase);
}
