using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.FileProviders.Physical;
using Microsoft.Extensions.Primitives;

namespace AspireElection.Tests.Hosting;

/// <summary>A folder that reports changes synchronously, so that a test controls the order of reloads.</summary>
internal sealed class SettingsFolder : IFileProvider, IDisposable
{
    private readonly LockFolder _folder = new();
    private readonly ConcurrentDictionary<string, ConfigurationReloadToken> _tokens = [];

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <summary>Writes the file, or deletes it if <paramref name="text"/> is null, and reports the change.</summary>
    public void Save(string name, string? text)
    {
        if (text is null)
            File.Delete(PathOf(name));
        else
            File.WriteAllText(PathOf(name), text);
        ReportChange(name);
    }

    public void ReportChange(string name)
    {
        try
        {
            if (_tokens.TryRemove(name, out var token))
                token.OnReload();
        }
        catch (AggregateException error) when (error.InnerException is InvalidDataException)
        {
            // A file watcher also discards the exception of a file that fails to parse.
        }
    }

    public IFileInfo GetFileInfo(string subpath) => new PhysicalFileInfo(new FileInfo(PathOf(subpath)));

    public IDirectoryContents GetDirectoryContents(string subpath) => NotFoundDirectoryContents.Singleton;

    public IChangeToken Watch(string filter) => _tokens.GetOrAdd(filter, _ => new ConfigurationReloadToken());

    public void Dispose() => _folder.Dispose();
}
