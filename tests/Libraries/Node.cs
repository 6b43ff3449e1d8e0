using System.Collections.Concurrent;
using AspireElection.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Libraries;

/// <summary>One replica: a running host with a candidate in the election <c>shop</c>.</summary>
public sealed class Node(IHost host) : IAsyncDisposable
{
    public IServiceProvider Services => host.Services;

    public Candidate Candidate { get; } = host.GetElection("shop");

    public Work Work { get; } = host.Services.GetRequiredService<Work>();

    /// <summary>Completes when the host has stopped, which is when <c>Main</c> would return.</summary>
    public Task Stopped { get; } = host.WaitForShutdownAsync();

    public void SetStandby(bool standby)
    {
        var configuration = (IConfigurationRoot)Services.GetRequiredService<IConfiguration>();
        configuration["AspireElection:shop:Standby"] = standby.ToString();
        configuration.Reload();
    }

    public async Task<HealthReportEntry> CheckAsync(string name) =>
        (await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == name))
        .Entries[name];

    public async ValueTask DisposeAsync()
    {
        Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await Stopped.WaitAsync(LibraryTests.Limit);
        await ((IAsyncDisposable)host).DisposeAsync();
    }
}

/// <summary>What the jobs and consumers of one node do.</summary>
/// <param name="node">The name of the node.</param>
/// <param name="runs">The node of each run in the test, in order.</param>
public sealed class Work(string node, ConcurrentQueue<string> runs)
{
    private readonly TaskCompletionSource<CancellationToken> _longRun =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Node => node;

    /// <summary>Gets the token that the library passed to the first long run on this node.</summary>
    public Task<CancellationToken> LongRun => _longRun.Task.WaitAsync(LibraryTests.Limit);

    /// <summary>Gets the source that ends the long runs that the library does not cancel.</summary>
    public TaskCompletionSource Finish { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Run() => runs.Enqueue(node);

    public Task RunLongAsync(CancellationToken cancellationToken)
    {
        _longRun.TrySetResult(cancellationToken);
        return Finish.Task.WaitAsync(cancellationToken);
    }
}
