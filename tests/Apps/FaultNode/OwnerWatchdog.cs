using System.Diagnostics;
using System.Globalization;

namespace AspireElection.FaultNodes;

/// <summary>
/// Kills this process when the test process that started it exits, so that a killed test leaves no orphans.
/// </summary>
internal static class OwnerWatchdog
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public static void Start()
    {
        if (Environment.GetEnvironmentVariable(Variables.Owner) is not { } owner)
            return;
        var process = int.Parse(owner, CultureInfo.InvariantCulture);
        new Thread(() => KillAfterOwnerExits(process)) { IsBackground = true, Name = "owner" }.Start();
    }

    private static void KillAfterOwnerExits(int process)
    {
        while (Directory.Exists($"/proc/{process}"))
            Thread.Sleep(PollInterval);
        // Skip the graceful shutdown, which would wait for servers that have exited as well.
        Process.GetCurrentProcess().Kill();
    }
}
