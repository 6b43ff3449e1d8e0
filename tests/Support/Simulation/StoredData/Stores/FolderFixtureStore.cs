using System.Text;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>A store in a folder. A row has a file's relative path and its contents.</summary>
internal abstract class FolderFixtureStore : FixtureStore, IDisposable
{
    private readonly LockFolder _root = new();

    protected string Folder => _root.Path;

    public override async IAsyncEnumerable<FixtureRow> SaveAsync()
    {
        foreach (var file in Directory.GetFiles(Folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            var name = Path.GetRelativePath(Folder, file).Replace(Path.DirectorySeparatorChar, '/');
            yield return new(Encoding.UTF8.GetBytes(name), await File.ReadAllBytesAsync(file));
        }
    }

    public override async Task RestoreAsync(IReadOnlyList<FixtureRow> rows)
    {
        foreach (var file in Directory.GetFiles(Folder, "*", SearchOption.AllDirectories))
            File.Delete(file);

        foreach (var row in rows)
        {
            var file = Path.Combine(Folder, row[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            await File.WriteAllBytesAsync(file, row.GetBytes(1));
        }
    }

    public void Dispose() => _root.Dispose();
}
