using AspireElection.Tests.Packages;

namespace AspireElection.Tests;

/// <summary>
/// Tests that build, publish or pack. They run one at a time, because they write to the same folders in
/// <c>artifacts/</c>, and beside no other test, because a compiler delays the renewals of a lease.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class SdkCommands : ICollectionFixture<PackageFeed>
{
    public const string Name = "sdk commands";
}
