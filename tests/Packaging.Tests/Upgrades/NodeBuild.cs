namespace AspireElection.Tests.Upgrades;

/// <summary>One build of the node application.</summary>
/// <param name="Name">The prefix of its nodes' IDs.</param>
/// <param name="Assembly">The path of its entry assembly.</param>
internal sealed record NodeBuild(string Name, string Assembly)
{
    public static NodeBuild Current { get; } = new("new", Command.AssemblyPath("UpgradeNode"));

    public static async Task<NodeBuild> OfPreviousReleaseAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The nodes' events are ordered by Linux's monotonic clock.");
        return new("old", await PreviousRelease.NodeAsync());
    }
}
