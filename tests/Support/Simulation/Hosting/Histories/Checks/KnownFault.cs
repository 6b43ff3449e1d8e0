namespace AspireElection.Tests.Hosting.Histories;

/// <summary>
/// A fault of the library that the histories of hosts find. A check names it only in the situation that causes it, and
/// the history then continues. A test fails if a listed fault no longer occurs, so its fix must delete it.
/// </summary>
internal sealed record KnownFault(string Description)
{
    public static KnownFault FinishedServiceEndsProcess { get; } =
        new("The process exits when a service is stopped that has finished and left nothing behind.");

    public static KnownFault BrokenMigrationHangsTest { get; } =
        new("On a test server, the host's start retries a broken migration forever.");

    public static IReadOnlyList<KnownFault> All { get; } =
    [
        FinishedServiceEndsProcess,
        BrokenMigrationHangsTest,
    ];
}
