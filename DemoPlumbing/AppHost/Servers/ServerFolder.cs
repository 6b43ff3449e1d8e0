using System.Security.Cryptography;

namespace AspireElection.AppHost.Servers;

/// <summary>Chooses the data folder of a temporary server. <c>serve.sh</c> creates and deletes it.</summary>
internal static class ServerFolder
{
    public static string Choose(string server)
    {
        // The unprivileged account that the server runs as cannot access root's home folder.
        string parent = Environment.IsPrivilegedProcess
            ? GetAccessibleTempFolder()
            : Path.Combine(ServerCache.Folder, "data");
        return Path.Combine(
            parent, $"aspire-election-{server}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}");
    }

    private static string GetAccessibleTempFolder()
    {
        string tempFolder = Path.TrimEndingDirectorySeparator(Path.GetTempPath());
        return IsAccessibleToOthers(tempFolder) ? tempFolder : "/tmp";
    }

    private static bool IsAccessibleToOthers(string folder)
    {
        for (var level = new DirectoryInfo(folder); level is not null; level = level.Parent)
            if (!level.Exists || !level.UnixFileMode.HasFlag(UnixFileMode.OtherExecute)) return false;
        return true;
    }
}
