using System.Diagnostics;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Deployment;

/// <summary>
/// Runs a published application as its container would: with only the variables of the image and the service, and no
/// home directory. If the tests are privileged, it also runs as the image's user on a read-only file system with an
/// empty temporary directory.
/// </summary>
internal static class ContainerProcess
{
    /// <summary>
    /// Mounts the application and an empty temporary directory in a private namespace. Everything else is read-only.
    /// </summary>
    private const string SetupScript =
        """
        mount --bind "$1" /mnt && mount -t tmpfs -o mode=1777 tmpfs /tmp &&
          mount -t tmpfs -o ro tmpfs /dev/shm && mount -o remount,bind,ro / || exit 70
        shift
        cd /mnt && exec setpriv --reuid=1654 --regid=1654 --clear-groups --no-new-privs "$@"
        """;

    public static WorkerProcess Start(string folder, string assembly, IReadOnlyDictionary<string, string> environment)
    {
        var info = Environment.IsPrivilegedProcess && OperatingSystem.IsLinux()
            ? new ProcessStartInfo("unshare", ["--mount", "sh", "-c", SetupScript, "sh", folder, "dotnet", assembly])
            : new ProcessStartInfo("dotnet", [assembly]) { WorkingDirectory = folder };
        info.Environment.Clear();
        info.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        info.Environment["ASPNETCORE_HTTP_PORTS"] = "0";
        return new WorkerProcess(info, environment.Select(v => $"{v.Key}={v.Value}"));
    }
}
