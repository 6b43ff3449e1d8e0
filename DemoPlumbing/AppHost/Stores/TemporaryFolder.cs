using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.AppHost;

/// <summary>A folder that exists for the lifetime of the application.</summary>
internal sealed class TemporaryFolder(string path) : IHostedService, IDisposable
{
    /// <summary>Adds a folder that is unique to this AppHost, so that two topologies never share an election.</summary>
    public static string Add(IDistributedApplicationBuilder builder, string purpose)
    {
        var folder = Path.Combine(
            Path.GetTempPath(), $"aspire-election-{purpose}-{Environment.ProcessId}-{Path.GetRandomFileName()}");
        // The first service is created before Aspire starts any process, and is disposed last. The order matters for a
        // stop during the start, because Aspire then ends its processes only when it is disposed.
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(
            _ => new TemporaryFolder(Directory.CreateDirectory(folder).FullName)));
        return folder;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // The folder cannot be deleted in StopAsync, because the workers are still releasing their leases. They have all
    // exited by the time of disposal. AppHost.cs disposes the application explicitly, because running it does not.
    public void Dispose()
    {
        try
        {
            Directory.Delete(path, recursive: true);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A worker that briefly outlives the AppHost may still write to the folder. The operating system cleans up
            // its temporary folder eventually.
        }
    }
}
