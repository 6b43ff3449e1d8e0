using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.AppHost;

/// <summary>A folder that lives as long as the application.</summary>
internal sealed class TemporaryFolder(string path) : IHostedService, IDisposable
{
    /// <summary>Adds one of this AppHost's own: the nodes of two topologies must not elect one leader among all of them.</summary>
    public static string Add(IDistributedApplicationBuilder builder, string purpose)
    {
        var folder = Path.Combine(Path.GetTempPath(), $"aspire-election-{purpose}-{Environment.ProcessId}-{Path.GetRandomFileName()}");
        builder.Services.AddHostedService(_ => new TemporaryFolder(folder));
        return folder;
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(path);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Not in StopAsync: the workers still release their leases then. All have ended when this is disposed of (OrderlyEnd),
    // which AppHost.cs does: running the application disposes of nothing.
    public void Dispose()
    {
        try
        {
            Directory.Delete(path, recursive: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A worker that outlives the application for a moment may still write into it; the system clears its temporary folder.
        }
    }
}
