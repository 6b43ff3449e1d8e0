using Microsoft.Extensions.Hosting;

namespace AspireElection.Jobs;

/// <summary>A hosted service of this build.</summary>
/// <param name="name">The name of the service.</param>
/// <param name="retry">The delays before it is restarted.</param>
/// <param name="create">Gets the instance for one start. A shared one outlives the term, and is not disposed.</param>
internal sealed class ServiceDefinition(
    string name, JobRetry retry, Func<JobContext, (IHostedService Service, bool IsShared)> create)
    : WorkDefinition(name)
{
    public override JobRetry Policy => retry;

    public Func<JobContext, (IHostedService Service, bool IsShared)> Create => create;

    /// <summary>The host's startup timeout and concurrency settings.</summary>
    public HostOptions Host { get; init; } = new();

    /// <summary>Whether the service can start only once in a process, or null if that is not declared.</summary>
    public bool? StartsOncePerProcess { get; init; } = false;

    /// <summary>Shows the calls that set <see cref="StartsOncePerProcess"/>, and when each is right.</summary>
    public string DeclarationAdvice { get; init; } = "";
}
