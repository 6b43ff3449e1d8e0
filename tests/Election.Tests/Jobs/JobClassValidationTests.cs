using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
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
    [InlineData(typeof(Watermark), "'Last'")]
    [InlineData(typeof(InheritedWatermark), "'Last'")]
    [InlineData(typeof(Counter), "'Count'")]
    [InlineData(typeof(Holder<List<int>>), "'Value'")]
    [InlineData(typeof(Holder<HashSet<int>>), "'Value'")]
    [InlineData(typeof(Holder<ConcurrentDictionary<int, int>>), "'Value'")]
    [InlineData(typeof(Holder<PriorityQueue<int, int>>), "'Value'")]
    [InlineData(typeof(Holder<SeenIds>), "'Value'")]
    [InlineData(typeof(Buffers), "'Seen' and 'Totals'")]
    public async Task An_unregistered_class_with_state_fails_the_start(Type job, string fields)
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(Add(job)));

        Assert.Contains($"would lose what it keeps in {fields}.", error.Message, StringComparison.Ordinal);
        Assert.Contains($"AddSingleton<{job.Name}>()", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(typeof(Injected))]
    [InlineData(typeof(Constants))]
    [InlineData(typeof(Reimplemented))]
    [InlineData(typeof(Explicit))]
    [InlineData(typeof(Overriding))]
    [InlineData(typeof(PassedToBase))]
    [InlineData(typeof(UnrelatedRetry))]
    public Task A_class_without_state_whose_members_apply_starts(Type job) => StartAsync(Add(job));

    [Fact]
    public async Task A_class_with_state_starts_if_it_is_registered_partitioned_or_created_by_a_factory()
    {
        await StartAsync(election => election.AddLeaderJob<Watermark>().Services.AddSingleton<Watermark>());
        await StartAsync(election => election.AddLeaderJob<Watermark>().Services.AddScoped<Watermark>());
        await StartAsync(election => election.AddLeaderJob(_ => new Watermark()));
        await StartAsync(election => election.AddPartitionedJob<Watermark>(1));
    }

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
        await using var replica = new Replica("one", store, election =>
        {
            election.Services.AddSingleton<Journal>().AddSingleton(new ConcurrentQueue<string>());
            add(election);
        });
        await replica.StartAsync();
    }

    private abstract class Job(string name = "job") : ILeaderJob
    {
        public string Name => name;

        public JobSchedule Schedule => JobSchedule.Manual;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) => Done;
    }

    private class Watermark : Job
    {
        public DateTime Last { get; private set; }
    }

    private sealed class InheritedWatermark : Watermark;

    private sealed class Counter(int start = 1) : Job
    {
        public int Count { get; set; } = start;
    }

    private sealed class Holder<T> : Job
        where T : new()
    {
        public T Value { get; } = new();
    }

    private sealed class SeenIds : Collection<int>;

    private sealed class Buffers : Job
    {
        public ISet<int> Seen { get; } = new HashSet<int>();

        public long[] Totals { get; } = new long[2];
    }

    private sealed class Injected(Journal journal, ConcurrentQueue<string> shared, int size = 1) : Job
    {
        public Journal Journal { get; set; } = journal;

        public ConcurrentQueue<string> Shared { get; } = shared;

        public int Size => size;
    }

    private sealed class Constants : Job
    {
        public static int Runs { get; set; }

        public string[] Regions { get; } = ["eu", "us"];

        public IReadOnlyList<int> Sizes { get; } = new List<int> { 1 };

        public IEnumerable<int> Limits { get; } = new List<int> { 1 };

        public ImmutableList<int> Days { get; } = [1];

        public FrozenSet<int> Codes { get; } = [1];

        public IEqualityComparer<string> Comparer { get; } = StringComparer.Ordinal;

        public string Title { get; init; } = "title";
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
