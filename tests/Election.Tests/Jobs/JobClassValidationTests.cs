using System.Diagnostics.CodeAnalysis;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests which job classes fail the start, because they would not behave as they are written.</summary>
[SuppressMessage("Performance", "CA1822", Justification = "The members are instance members, as in an application.")]
public sealed class JobClassValidationTests
{
    private static readonly Task<JobOutcome> Done = Task.FromResult(JobOutcome.Done);

    [Theory]
    [InlineData(typeof(Fields))]
    [InlineData(typeof(Reimplemented))]
    [InlineData(typeof(Explicit))]
    [InlineData(typeof(Overriding))]
    [InlineData(typeof(PassedToBase))]
    [InlineData(typeof(UnrelatedRetry))]
    public Task A_class_whose_members_apply_starts(Type job) => StartAsync(Add(job));

    [Theory]
    [InlineData(typeof(Payout), "Retry")]
    [InlineData(typeof(RetryField), "Retry")]
    [InlineData(typeof(InternalRetry), "Retry")]
    [InlineData(typeof(HiddenSchedule), "Schedule")]
    [InlineData(typeof(HiddenRun), "RunAsync")]
    public async Task A_member_that_the_interface_does_not_bind_fails_the_start(Type job, string member)
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(Add(job)));

        Assert.Contains($"{job.Name}.{member} would be ignored", error.Message, StringComparison.Ordinal);
        Assert.Contains($"add ILeaderJob to the base list of {job.Name}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unbound_member_also_fails_a_registered_partitioned_or_factory_job()
    {
        Action<ElectionBuilder>[] ways =
        [
            election => election.AddLeaderJob<Payout>().Services.AddSingleton<Payout>(),
            election => election.AddLeaderJob<ILeaderJob>(_ => new Payout()),
            election => election.AddPartitionedJob<Payout>(1),
        ];
        foreach (var add in ways)
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(add));
            Assert.Contains("Payout.Retry would be ignored", error.Message, StringComparison.Ordinal);
        }
    }

    private static Action<ElectionBuilder> Add(Type job) => election => typeof(ElectionBuilder)
        .GetMethod(nameof(ElectionBuilder.AddLeaderJob), Type.EmptyTypes)!
        .MakeGenericMethod(job)
        .Invoke(election, null);

    private static async Task StartAsync(Action<ElectionBuilder> add)
    {
        await using var store = new InProcessStore();
        await using var replica = new Replica("one", store, add);
        await replica.StartAsync();
    }

    private abstract class Job(string name = "job") : ILeaderJob
    {
        public string Name => name;

        public JobSchedule Schedule => JobSchedule.Manual;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) => Done;
    }

    private sealed class Fields : Job
    {
        public Dictionary<string, string> ContentTypes { get; } = new() { ["csv"] = "text/csv" };

        public int Days { get; set; } = 30;
    }

    private sealed class Payout : Job
    {
        public JobRetry Retry => JobRetry.Never;
    }

    private sealed class RetryField : Job
    {
        public static readonly JobRetry Retry = JobRetry.Never;
    }

    private sealed class InternalRetry : Job, ILeaderJob
    {
        internal JobRetry Retry => JobRetry.Never;
    }

    private sealed class HiddenSchedule : Job
    {
        public new JobSchedule Schedule => JobSchedule.Once("v1");
    }

    private sealed class HiddenRun : Job
    {
        public new Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) => Done;
    }

    private sealed class Reimplemented : Job, ILeaderJob
    {
        public JobRetry Retry => JobRetry.Never;
    }

    private class Explicit : Job, ILeaderJob
    {
        JobRetry ILeaderJob.Retry => Retry with { TimeLimit = TimeSpan.FromHours(1) };

        protected virtual JobRetry Retry => JobRetry.Default;
    }

    private sealed class Overriding : Explicit
    {
        protected override JobRetry Retry => JobRetry.Never;
    }

    private sealed class PassedToBase() : Job(Name)
    {
        public new const string Name = "report";
    }

    private sealed class UnrelatedRetry : Job
    {
        public Func<Task> Retry => () => Done;
    }
}
