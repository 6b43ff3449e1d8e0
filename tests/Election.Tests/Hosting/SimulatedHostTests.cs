using AspireElection.Stores.InProcess;
using AspireElection.Testing;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Hosting;

/// <summary>
/// The base class of tests that run generic hosts in simulated time. Each <see cref="Replica"/> that is created inside
/// <see cref="Run"/> joins the simulation. The test must wait with <see cref="Poll"/> or on <see cref="World"/>,
/// because simulated time does not wait for real timers or I/O. There is only one thread, so code that blocks on a
/// task deadlocks, as the creation of a job does if one of its scoped dependencies is disposed asynchronously.
/// </summary>
public abstract class SimulatedHostTests
{
    private protected SimulatedWorld World { get; } = new();

    private protected InProcessStore Store => field ??= new(World.Clock);

    private protected void Run(Func<Task> test) => World.RunHosts(test);

    private protected TestElection CreateTestElection() => new(jobClock: null, World.Clock);
}
