using System.Text.Json;

namespace AspireElection.Tests.StoredData;

/// <summary>What a release stored, as saved in <c>tests/Fixtures</c>.</summary>
internal sealed record Fixture(FixtureHeader Header, IReadOnlyList<FixtureRow> Rows)
{
    private static readonly string Folder = Path.Combine(SourceFolder.Root, "tests", "Fixtures");

    /// <summary>The name under which the current build records the fixtures that are missing, or null.</summary>
    private static readonly string? NewRelease = Environment.GetEnvironmentVariable("ELECTION_RECORD_RELEASE");

    /// <summary>Lists the releases that have a fixture for a store, or only the release to record.</summary>
    public static TheoryData<string> ReleasesOf(string store) => NewRelease is not null
        ? new(NewRelease)
        : new(Directory.GetDirectories(Folder)
            .Select(folder => Path.GetFileName(folder))
            .Where(release => File.Exists(PathOf(release, store)))
            .Order(StringComparer.Ordinal));

    /// <summary>Reads a release's fixture, after recording it if that was requested.</summary>
    public static async Task<Fixture> LoadAsync(FixtureStore store, string release)
    {
        var path = PathOf(release, store.Name);
        if (release == NewRelease && !File.Exists(path))
            await RecordAsync(store, path);

        var lines = await File.ReadAllLinesAsync(path);
        return new(JsonSerializer.Deserialize<FixtureHeader>(lines[0])!, [.. lines.Skip(1).Select(FixtureRow.Parse)]);
    }

    private static async Task RecordAsync(FixtureStore store, string path)
    {
        await store.RestoreAsync([]);
        var header = await store.RecordAsync();
        var rows = await store.SaveAsync().ToListAsync();
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllLinesAsync(path, [JsonSerializer.Serialize(header), .. rows.Select(row => $"{row}")]);
    }

    private static string PathOf(string release, string store) => Path.Combine(Folder, release, $"{store}.tsv");
}
