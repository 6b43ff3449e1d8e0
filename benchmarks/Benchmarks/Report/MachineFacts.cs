using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using AspireElection.Benchmarks.Migrations;
using Hangfire;
using k8s;
using Medallion.Threading.Postgres;
using Medallion.Threading.Redis;
using Quartz;
using RedLockNet.SERedis;

namespace AspireElection.Benchmarks.Report;

/// <summary>Collects the details of the machine that are reported with the results.</summary>
internal static class MachineFacts
{
    /// <summary>Returns the one-minute load average.</summary>
    public static double Load() =>
        double.Parse(File.ReadAllText("/proc/loadavg").Split(' ')[0], CultureInfo.InvariantCulture);

    public static Machine Of(IReadOnlyDictionary<string, string> servers, string commit, double loadBefore) => new(
        Environment.ProcessorCount,
        Math.Round(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 1e9),
        System(),
        File.ReadAllText("/proc/sys/kernel/osrelease").Trim(),
        Environment.Version.ToString(),
        servers.Concat(Peers()).Concat(MigratingProcess.ToolVersions).ToDictionary(),
        commit,
        loadBefore,
        Load());

    /// <summary>Returns the name and version of each compared library.</summary>
    private static IEnumerable<KeyValuePair<string, string>> Peers() =>
        from peer in new[]
        {
            typeof(PostgresDistributedLock),
            typeof(RedisDistributedLock),
            typeof(RedLockFactory),
            typeof(IScheduler),
            typeof(BackgroundJobServer),
            typeof(Hangfire.PostgreSql.PostgreSqlStorage),
            typeof(IKubernetes),
            typeof(MySqlConnector.MySqlConnection),
            typeof(ZiggyCreatures.Caching.Fusion.FusionCache),
        }
        let name = peer.Assembly.GetName()
        let version = peer.Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0]
        select KeyValuePair.Create(name.Name!, version ?? name.Version!.ToString(3));

    private static string System() => File.Exists("/etc/os-release") &&
        Array.Find(File.ReadAllLines("/etc/os-release"), l => l.StartsWith("PRETTY_NAME=", StringComparison.Ordinal))
            is { } line
            ? line["PRETTY_NAME=".Length..].Trim('"')
            : "Linux";

    /// <summary>Returns the current commit, followed by a plus sign if the working tree has changes.</summary>
    public static string Commit() => Git("rev-parse --short HEAD") is { Length: > 0 } commit
        ? commit + (Git("status --porcelain --untracked-files=no").Length > 0 ? "+" : string.Empty)
        : "unknown";

    private static string Git(string arguments)
    {
        // Git runs through the shell, so that a missing git gives an exit code instead of an exception.
        var start = new ProcessStartInfo("sh", ["-c", $"git {arguments}"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Folders.Root,
        };
        var git = Process.RunAndCaptureText(start);
        return git.ExitStatus.ExitCode == 0 ? git.StandardOutput.Trim() : string.Empty;
    }
}
