using AspireElection.Hosting;

namespace AspireElection.Tests.StoredData.Stores;

internal sealed class FileFixtureStore : FolderFixtureStore
{
    public override string Name => "files";

    public override IEnumerable<string> Parts => [.. base.Parts, .. FixtureParts.Partitioned];

    public override void Use(ElectionBuilder election) => election.UseFile(Folder);
}
