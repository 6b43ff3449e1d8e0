namespace AspireElection.Tests.Hosting.Histories;

/// <summary>
/// A fault of the library that the histories of hosts find. A check names it only in the situation that causes it, and
/// the history then continues. A test fails if a listed fault no longer occurs, so its fix must delete it.
/// </summary>
internal sealed record KnownFault(string Description)
{
    public static KnownFault LeaseEndsBeforeProcess { get; } =
        new("A lease that is kept for an exit is not renewed while the host waits for a lingering service.");

    public static KnownFault FinishedServiceEndsProcess { get; } =
        new("The process exits when a service is stopped that has finished and left nothing behind.");

    public static KnownFault SignalSkipsFinallyBlocks { get; } =
        new("A signal during the migrations, or during a wait before the start, skips the finally blocks of Main.");

    public static KnownFault WaitAfterStartIgnoresStop { get; } =
        new("A wait after the host's start ignores every stop, so a lease that is kept for an exit is given up too.");

    public static KnownFault BrokenMigrationHangsTest { get; } =
        new("On a test server, the host's start retries a broken migration forever.");

    public static IReadOnlyList<KnownFault> All { get; } =
    [
        LeaseEndsBeforeProcess,
        FinishedServiceEndsProcess,
        SignalSkipsFinallyBlocks,
        WaitAfterStartIgnoresStop,
        BrokenMigrationHangsTest,
    ];
}
