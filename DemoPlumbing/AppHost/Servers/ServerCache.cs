namespace AspireElection.AppHost.Servers;

/// <summary>The per-user folder in which <c>./run</c> and <c>./test</c> store their downloads.</summary>
internal static class ServerCache
{
    /// <summary>
    /// The path of the download cache, which must match the one in <c>./run</c> and <c>./test</c>. Without
    /// <c>DoNotVerify</c>, .NET would return an empty path for a home folder that does not exist yet.
    /// </summary>
    public static string Folder { get; } = Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify),
        ".cache",
        "aspire-election");
}
