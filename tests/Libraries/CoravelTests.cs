using System.Collections.Concurrent;
using Coravel;
using Coravel.Invocable;
using Coravel.Queuing.Interfaces;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Libraries;

public sealed class CoravelTests : LibraryTests
{
    private readonly ConcurrentDictionary<Work, ConcurrentQueue<bool>> _canceled = new();

    // The shortest schedule is one second.
    protected override int Streak => 3;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Work_runs_again_in_a_second_term(bool losesLease) => AssertSecondTermWorksAsync(losesLease);

    [Fact]
    public async Task A_cancellable_invocable_receives_a_canceled_token_in_a_second_term_of_a_healthy_node()
    {
        var first = await StartSecondTermAsync(losesLease: false);

        await UntilOnlyWorkerAsync(first);

        Assert.Equal([false, true], _canceled[first.Work].Take(1).Concat(_canceled[first.Work].TakeLast(1)));
        Assert.Equal(HealthStatus.Healthy, (await first.CheckAsync(JobsCheck)).Status);
    }

    [Fact]
    public async Task A_task_that_a_follower_queued_runs_only_when_that_node_leads()
    {
        Settings["Coravel:Queue:ConsummationDelay"] = "1";
        var (first, second) = await StartAsync();
        var (onLeader, onFollower) = (Enqueue(first), Enqueue(second));
        await onLeader.WaitAsync(Limit);
        await UntilOnlyWorkerAsync(first);
        Assert.False(onFollower.IsCompleted);

        await HandOverAsync(first, second);

        await onFollower.WaitAsync(Limit);
    }

    protected override void Register(IServiceCollection services) =>
        services.AddScheduler().AddQueue().AddSingleton(_canceled).AddTransient<Invocable>();

    protected override void Configure(IServiceProvider services) =>
        services.UseScheduler(scheduler => scheduler.Schedule<Invocable>().EverySecond());

    private static Task Enqueue(Node node)
    {
        var ran = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Services.GetRequiredService<IQueue>().QueueTask(ran.SetResult);
        return ran.Task;
    }

    public sealed class Invocable(Work work, ConcurrentDictionary<Work, ConcurrentQueue<bool>> canceled)
        : IInvocable, ICancellableInvocable
    {
        public CancellationToken CancellationToken { get; set; }

        public Task Invoke()
        {
            canceled.GetOrAdd(work, _ => new()).Enqueue(CancellationToken.IsCancellationRequested);
            work.Run();
            return Task.CompletedTask;
        }
    }
}
