using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>Faults specific to the file store.</summary>
internal static class FileFaults
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    public static IEnumerable<Fault> All =>
    [
        new("disk full", ["file"], (_, lease) => Bounds.ServerBack(lease), DiskFullAsync),
        new("folder made read-only", ["file"], (_, lease) => Bounds.ServerBack(lease), ReadOnlyAsync),
        new("folder removed", ["file"], (_, lease) => Bounds.ServerBack(lease), RemovedAsync) { Wipes = true },
    ];

    /// <summary>
    /// Simulates a full disk with a file size limit of zero, which needs neither a dedicated file system nor
    /// privileges.
    /// </summary>
    private static async Task DiskFullAsync(Strike strike)
    {
        foreach (var node in strike.Cluster.Nodes)
            FileSizeLimit.Set(node.Process.Id, 0);
        var at = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 3);
        strike.NobodyLongerThanTrust(at);
        var room = RunClock.Now;
        foreach (var node in strike.Cluster.Nodes)
            FileSizeLimit.Set(node.Process.Id, null);
        await strike.NextTermAsync(room);
    }

    private static async Task ReadOnlyAsync(Strike strike)
    {
        var folders = Directory.GetDirectories(Folder(strike), "*", SearchOption.AllDirectories).Append(Folder(strike)).ToList();
        foreach (var folder in folders)
            Allow(folder, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var at = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 3);
        strike.NobodyLongerThanTrust(at);
        var back = RunClock.Now;
        foreach (var folder in folders)
            Allow(folder, Owner);
        await strike.NextTermAsync(back);
    }

    private static async Task RemovedAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        Directory.Move(Folder(strike), Folder(strike) + "-gone");
        Directory.CreateDirectory(Folder(strike));
        await strike.NextTermAsync(at);
        Directory.Delete(Folder(strike) + "-gone", recursive: true);
    }

#pragma warning disable CA1416 // These tests send signals to the nodes and run only on Linux.
    private static void Allow(string folder, UnixFileMode mode) => File.SetUnixFileMode(folder, mode);
#pragma warning restore CA1416

    private static string Folder(Strike strike) => ((FileGround)strike.Cluster.Ground).Folder;
}
