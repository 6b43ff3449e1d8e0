using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Faults specific to the file store.</summary>
internal static class FileFaults
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    public static IEnumerable<Fault> All =>
    [
        new("disk full", ["file"], (_, lease) => RecoveryBounds.ServerRecovery(lease), DiskFullAsync),
        new("folder made read-only", ["file"], (_, lease) => RecoveryBounds.ServerRecovery(lease), ReadOnlyAsync),
        new(
            "folder removed",
            ["file"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            RemovedAsync) { LosesData = true },
    ];

    /// <summary>
    /// Simulates a full disk with a file size limit of zero, which needs neither a dedicated file system nor
    /// privileges.
    /// </summary>
    private static async Task DiskFullAsync(FaultInjection injection)
    {
        foreach (var node in injection.Cluster.Nodes)
            FileSizeLimit.Set(node.Process.Id, 0);
        var at = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
        injection.CheckStepDownWithinTrustWindow(at);
        var healed = RunClock.Now;
        foreach (var node in injection.Cluster.Nodes)
            FileSizeLimit.Set(node.Process.Id, null);
        await injection.ExpectNewTermAsync(healed);
    }

    private static async Task ReadOnlyAsync(FaultInjection injection)
    {
        var folders = Directory.GetDirectories(Folder(injection), "*", SearchOption.AllDirectories)
            .Append(Folder(injection))
            .ToList();
        foreach (var folder in folders)
            SetMode(folder, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var at = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
        injection.CheckStepDownWithinTrustWindow(at);
        var healed = RunClock.Now;
        foreach (var folder in folders)
            SetMode(folder, Owner);
        await injection.ExpectNewTermAsync(healed);
    }

    private static async Task RemovedAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        Directory.Move(Folder(injection), Folder(injection) + "-gone");
        Directory.CreateDirectory(Folder(injection));
        await injection.ExpectNewTermAsync(at);
        Directory.Delete(Folder(injection) + "-gone", recursive: true);
    }

#pragma warning disable CA1416 // These tests send signals to the nodes and run only on Linux.
    private static void SetMode(string folder, UnixFileMode mode) => File.SetUnixFileMode(folder, mode);
#pragma warning restore CA1416

    private static string Folder(FaultInjection injection) => ((FileTestbed)injection.Cluster.Testbed).Folder;
}
