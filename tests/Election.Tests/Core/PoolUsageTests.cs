using AspireElection.Timing;

namespace AspireElection.Tests.Core;

public sealed class PoolUsageTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly PoolUsage _usage = new();

    [Fact]
    public async Task Work_is_executing_in_its_tasks_its_parallel_loops_and_its_continuations()
    {
        List<bool> seen = [];

        await Task.Run(async () =>
        {
            _usage.Track();
            await Task.Yield();
            seen.Add(_usage.IsExecuting);
            seen.Add(await Task.Run(() => _usage.IsExecuting));
            seen.Add(Enumerable.Range(0, 100).AsParallel().All(_ => _usage.IsExecuting));
        });

        Assert.Equal([true, true, true], seen);
    }

    [Fact]
    public async Task Work_that_awaits_or_has_thrown_is_not_executing()
    {
        var waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var resume = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var work = Task.Run(async () =>
        {
            _usage.Track();
            waiting.SetResult();
            await resume.Task;
            Parallel.For(0, 100, _ => throw new InvalidOperationException());
        });

        await waiting.Task.WaitAsync(Limit);
        await Wait.UntilAsync(() => !_usage.IsExecuting, "the waiting work has left its thread");
        resume.SetResult();
        await Assert.ThrowsAsync<AggregateException>(() => work);
        await Wait.UntilAsync(() => !_usage.IsExecuting, "the failed work has left its threads");
    }

    [Fact]
    public async Task Work_on_a_dedicated_thread_does_not_occupy_the_pool() =>
        await ElectionThreads.Default.StartLongRunning(async () =>
        {
            _usage.Track();
            Assert.False(_usage.IsExecuting);
            await Task.CompletedTask;
        });
}
