namespace AspireElection.AppHost.Servers;

/// <summary>Chooses the account that a server runs as, because PostgreSQL refuses to run as root.</summary>
internal static class ServerAccount
{
    /// <summary>
    /// Returns an unprivileged account to run the server as if the current user is root, and otherwise null.
    /// </summary>
    public static string? ForRoot() =>
        !Environment.IsPrivilegedProcess ? null : Exists("postgres") ? "postgres" : "nobody";

    private static bool Exists(string account) =>
        File.ReadLines("/etc/passwd").Any(line => line.StartsWith(account + ":", StringComparison.Ordinal));
}
