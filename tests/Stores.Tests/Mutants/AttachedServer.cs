using System.Reflection;
using AspireElection.AppHost.Servers;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Mutants;

/// <summary>Exposes a running server to a mutant's load context, so that all mutants can share one server.</summary>
internal static class AttachedServer
{
    private static readonly string[] s_addressProperties =
        [nameof(LocalServer.Port), nameof(LocalServer.Password), nameof(LocalServer.Folder)];

    /// <summary>
    /// Creates an instance of <paramref name="type"/>, the load context's copy of the server's type, with the same
    /// address. The instance does not own the process, so it cannot start the server or inject faults.
    /// </summary>
    public static object AttachAs(this RealServer server, Type type)
    {
        var attached = Activator.CreateInstance(type)!;
        var (source, target) = (GetSettings(server), GetSettings(attached));
        foreach (var name in s_addressProperties)
        {
            var value = source.GetType().GetProperty(name)!.GetValue(source);
            target.GetType().GetProperty(name)!.SetValue(target, value);
        }

        return attached;
    }

    private static object GetSettings(object server) =>
        server.GetType().BaseType!.GetProperty("Settings", BindingFlags.Instance | BindingFlags.NonPublic)!
            .GetValue(server)!;
}
