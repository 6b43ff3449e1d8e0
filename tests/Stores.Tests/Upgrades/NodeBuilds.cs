using AspireElection.Stores.Tests.Deployment;
using Xunit.Sdk;

namespace AspireElection.Stores.Tests.Upgrades;

/// <summary>One build of the node application.</summary>
/// <param name="Name">The prefix of its nodes' IDs.</param>
/// <param name="Assembly">The path of its entry assembly.</param>
internal sealed record NodeBuild(string Name, string Assembly);

/// <summary>Builds the earlier release before the first test of a class, so no compiler runs beside a lease.</summary>
public sealed class NodeBuilds : IAsyncLifetime
{
    private string? _released;
    private SkipException? _unavailable;

    internal static NodeBuild Current { get; } = new("new", Command.AssemblyPath("UpgradeNode"));

    internal NodeBuild Released => new("old", _released ?? throw _unavailable!);

    public async ValueTask InitializeAsync()
    {
        try
        {
            Assert.SkipUnless(OperatingSystem.IsLinux(), "The nodes' events are ordered by Linux's monotonic clock.");
            _released = await EarlierRelease.NodeAsync(EarlierRelease.Partitions);
        }
        catch (SkipException unavailable)
        {
            // xUnit fails the tests of a fixture that throws a skip exception, so each test throws it instead.
            _unavailable = unavailable;
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
