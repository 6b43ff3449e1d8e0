namespace AspireElection.AppHost.Servers;

/// <summary>Chooses the account that a server runs as, because PostgreSQL refuses to run as root.</summary>
internal static class ServerAccount
{
    /// <summary>Returns an unprivileged account for root, or null for other users, who need no switch.</summary>
    public static string? ForRoot() =>
        !Environment.IsPrivilegedProcess ? null : Exists("postgres") ? "postgres" : "nobody";

    private static bool Exists(string account) =>
        File.ReadLines("/etc/passwd").Any(line => line.StartsWith(account + ":", StringComparison.Ordinal));
}
