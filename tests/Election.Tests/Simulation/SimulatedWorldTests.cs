namespace AspireElection.Tests.Simulation;

public sealed class SimulatedWorldTests
{
    [Fact]
    public void Work_for_the_thread_pool_runs_on_the_simulation_thread_before_time_advances()
    {
        var (world, thread) = (new SimulatedWorld(), Environment.CurrentManagedThreadId);
        List<(int Thread, long Time, bool IsInWorld)> steps = [];

        world.RunHosts(async () =>
        {
            _ = world.DelayAsync(TimeSpan.FromMilliseconds(1));
            await Task.Run(Record);

            using var source = new CancellationTokenSource();
            source.Token.Register(Record);
            await source.CancelAsync();

            var signal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var waiting = WaitWithoutContextAsync(Task.WhenAny(signal.Task, world.DelayAsync(TimeSpan.FromSeconds(1))));
            signal.SetResult();
            await waiting;
        });

        Assert.Equal(Enumerable.Repeat((thread, 0L, true), 3), steps);

        void Record() =>
            steps.Add((Environment.CurrentManagedThreadId, world.Clock.Now, SimulatedWorld.Running == world));

        async Task WaitWithoutContextAsync(Task task)
        {
            await task.ConfigureAwait(false);
            Record();
        }
    }

    [Fact]
    public void Work_reaches_the_thread_pool_again_after_a_simulation()
    {
        new SimulatedWorld().RunHosts(() => Task.CompletedTask);
        using var ran = new ManualResetEventSlim();

        _ = Task.Run(ran.Set);

        Assert.True(ran.Wait(TimeSpan.FromMinutes(1)));
    }
}
