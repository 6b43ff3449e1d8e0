using System.Diagnostics;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>Starts nodes that are subject to file permissions and limits as an ordinary user is.</summary>
internal static class Privileges
{
    /// <summary>
    /// Creates the start info for a node on which file faults take effect. Root loses its capabilities to bypass
    /// permissions, and SIGXFSZ is ignored so that exceeding the file size limit fails the write instead of ending the
    /// process.
    /// </summary>
    public static ProcessStartInfo Start(string arguments)
    {
        var bounded = Environment.IsPrivilegedProcess
            ? "setpriv --bounding-set -dac_override,-dac_read_search "
            : string.Empty;
        var info = new ProcessStartInfo("/bin/sh");
        info.ArgumentList.Add("-c");
        info.ArgumentList.Add($"trap '' XFSZ; exec {bounded}dotnet {arguments}");
        return info;
    }
}
