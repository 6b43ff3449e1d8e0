using Hangfire;
using Hangfire.InMemory;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Libraries;

/// <summary>Both nodes share one storage, as they would share a database.</summary>
public sealed class HangfireTests : LibraryTests
{
    private readonly InMemoryStorage _storage = new();

    // Each poll enqueues a job on both nodes.
    protected override int Streak => 30;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Work_runs_again_in_a_second_term(bool losesLease) => AssertSecondTermWorksAsync(losesLease);

    [Fact]
    public async Task A_job_that_a_follower_enqueued_is_canceled_in_a_handover_and_runs_again_on_the_successor()
    {
        var (first, second) = await StartAsync();
        Client(second).Enqueue<Work>(work => work.RunLongAsync(CancellationToken.None));
        var token = await first.Work.LongRun;

        await HandOverAsync(first, second);

        Assert.True(token.IsCancellationRequested);
        await second.Work.LongRun;
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _storage.Dispose();
    }

    protected override void Register(IServiceCollection services)
    {
        // UseStorage sets a static property, which the hosts of different tests would share.
        services.AddSingleton<JobStorage>(_storage).AddHangfire(_ => { });
        services.AddSingleton<JobActivator>(provider => new NodeActivator(provider));
        services.AddHangfireServer();
    }

    protected override Task SubmitAsync(Node node)
    {
        Client(node).Enqueue<Work>(work => work.Run());
        return Task.CompletedTask;
    }

    private static IBackgroundJobClient Client(Node node) => node.Services.GetRequiredService<IBackgroundJobClient>();

    /// <summary>Replaces the static activator, which would resolve every job from the host that started last.</summary>
    private sealed class NodeActivator(IServiceProvider services) : JobActivator
    {
        public override object ActivateJob(Type jobType) => services.GetRequiredService(jobType);
    }
}
