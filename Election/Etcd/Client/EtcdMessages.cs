namespace AspireElection.Stores.Etcd;

/// <summary>
/// Recognizes etcd errors by their message if they share their gRPC status code with unrelated errors. The messages are
/// part of etcd's API: its Go client also identifies errors by them.
/// </summary>
internal static class EtcdMessages
{
    public static bool IsAuthenticationDisabled(string? message) => Has(message, "authentication is not enabled");

    public static bool IsPermissionDenied(string? message) => Has(message, "permission denied");

    public static bool IsDenial(string? message) =>
        IsPermissionDenied(message) || Has(message, "authentication failed") || Has(message, "user name is empty");

    public static bool IsTooLarge(string? message) =>
        Has(message, "request is too large") || Has(message, "larger than");

    /// <summary>Whether a request had no auth token, or one that is no longer valid.</summary>
    public static bool IsAboutCredentials(string? message) =>
        Has(message, "user name is empty") || Has(message, "invalid auth token") ||
        Has(message, "revision of auth store is old");

    private static bool Has(string? message, string part) => message?.Contains(part, StringComparison.Ordinal) == true;
}
