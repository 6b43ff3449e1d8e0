using AspireElection.Jobs;

namespace AspireElection.Hosting;

/// <summary>Options for the hosted services that one call of <c>AddHostedServices</c> adds.</summary>
public sealed class HostedServiceOptions
{
    /// <summary>
    /// Gets or sets the delays before a service that has thrown is restarted, and how often that happens. The default
    /// is null, which means <see cref="JobRetry.Default"/>. A <see cref="JobRetry.TimeLimit"/> fails host startup.
    /// </summary>
    public JobRetry? Retry { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether the services cannot be started a second time in a process. When one of
    /// them has been stopped or has failed, the node hands over, sets <see cref="Environment.ExitCode"/> to 1 and stops
    /// its host, so that the platform restarts the process. The default is false.
    /// </summary>
    public bool StartsOncePerProcess { get; set; }
}
