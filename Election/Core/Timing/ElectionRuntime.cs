using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Timing;

/// <summary>The sources of nondeterminism of an election, which a simulation replaces together.</summary>
/// <param name="Clock">The clock for leases and timeouts. The store must use the same one.</param>
/// <param name="Threads">Schedules deadlines, cancellations and application code.</param>
/// <param name="Random">The source of incarnations and jitter.</param>
internal sealed record ElectionRuntime(TimeProvider Clock, ElectionThreads Threads, Random Random)
{
    /// <summary>Real time, real threads and unseeded randomness.</summary>
#pragma warning disable RS0030 // This is the only place that uses ambient randomness; everything else receives it.
    public static ElectionRuntime Default { get; } = new(BootClock.Instance, ElectionThreads.Default, Random.Shared);
#pragma warning restore RS0030

    /// <inheritdoc cref="ElectionProcess"/>
    public ElectionProcess Process { get; init; } = ElectionProcess.Default;

    /// <summary>
    /// Gets the runtime that a host has registered, or the default. The application's <see cref="TimeProvider"/> is
    /// ignored, because a fake clock that never advances would let a leader trust an expired lease.
    /// </summary>
    public static ElectionRuntime Of(IServiceProvider services) => services.GetService<ElectionRuntime>() ?? Default;
}
