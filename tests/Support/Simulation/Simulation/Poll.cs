using AspireElection.Timing;

namespace AspireElection.Tests.Simulation;

/// <summary>Waits in simulated time inside a <see cref="SimulatedWorld"/>, and in real time elsewhere.</summary>
internal static class Poll
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(20);

    public static TimeProvider Clock => SimulatedWorld.Running?.Clock ?? (TimeProvider)BootClock.Instance;

    /// <inheritdoc cref="Wait.UntilAsync(Func{Task{bool}}, string, Func{string}, TimeSpan?)"/>
    public static async Task UntilAsync(
        Func<Task<bool>> condition, string description, Func<string>? diagnostics = null, TimeSpan? within = null)
    {
        if (SimulatedWorld.Running is not { } world)
        {
            await Wait.UntilAsync(condition, description, diagnostics, within);
            return;
        }

        var (start, timeout) = (world.Clock.Now, within ?? DefaultTimeout);
        while (!await condition())
        {
            if (world.Clock.GetElapsedTime(start) > timeout)
                Assert.Fail($"Not met within {timeout} of simulated time: {description}.\n{diagnostics?.Invoke()}");
            await world.DelayAsync(Period);
        }
    }

    public static Task UntilAsync(
        Func<bool> condition, string description, Func<string>? diagnostics = null, TimeSpan? within = null) =>
        UntilAsync(() => Task.FromResult(condition()), description, diagnostics, within);
}
