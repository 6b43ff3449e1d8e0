using AspireElection.AppHost.Servers;

namespace AspireElection.Tests.AppHost;

/// <summary>
/// Runs a topology on local server processes, because a container engine would have to download images.
/// </summary>
internal static class MachineServers
{
    /// <summary>
    /// Appends <c>--servers local</c> if the AppHost's arguments name a store that needs a server and do not say where
    /// it runs. Skips the current test if the servers are unavailable.
    /// </summary>
    public static string[] Prefer(string[] args)
    {
        var store = args.SkipWhile(a => a != "--store").ElementAtOrDefault(1);
        if (store is not ("redis" or "postgres" or "etcd") ||
            args.Any(a => a.StartsWith("--servers", StringComparison.Ordinal))) return args;
        SkipUnlessSupported();
        Programs.Require("redis", () => ServerExecutable.Find("redis-server"));
        Programs.Require("postgres", () => ServerExecutable.Find("postgres"));
        if (store == "etcd") Programs.Require("etcd", () => ServerExecutable.Find("etcd"));
        return [.. args, "--servers", "local"];
    }

    /// <summary>Skips the current test if the AppHost cannot run local servers on this system.</summary>
    public static void SkipUnlessSupported()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The AppHost runs local servers only on Linux.");
        Assert.SkipWhen(
            ServerExecutable.Find("setpriv") is null || ServerExecutable.Find("flock") is null,
            "The AppHost needs setpriv and flock (package util-linux) to run local servers.");
    }
}
