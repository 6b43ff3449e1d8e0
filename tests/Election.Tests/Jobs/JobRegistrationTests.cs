using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests jobs that are added as functions and factories.</summary>
public sealed class JobRegistrationTests
{
    private readonly Journal _journal = new();
    private readonly TestElection _test = new();

    [Fact]
    public async Task Each_run_of_a_function_has_a_separate_scope_that_ends_with_it()
    {
        await using var replica = await LeadAsync(election => election.AddLeaderJob(
            "job",
            JobSchedule.Manual,
            async (context, cancellationToken) =>
                await context.Services.GetRequiredService<UnitOfWork>().SaveAsync(cancellationToken)));

        await _test.RunJobAsync(replica.Node, "job");
        await _test.RunJobAsync(replica.Node, "job");

        Assert.Equal(["saved", "disposed", "saved", "disposed"], _journal.Lines);
    }

    [Fact]
    public async Task A_function_can_fail_be_skipped_and_have_a_retry_policy()
    {
        await using var replica = await LeadAsync(election => election
            .AddLeaderJob("fails", JobSchedule.Manual, (_, _) => throw new IOException("Disk full."), JobRetry.Never)
            .AddLeaderJob("skips", JobSchedule.Manual, (_, _) => Task.FromResult(JobOutcome.Skipped("no work")))
            .AddLeaderJob("once", JobSchedule.Once("1"), (_, _) => Task.CompletedTask));

        Assert.True(await _test.RunJobAsync(replica.Node, "fails")
            is { Status: LeaderJobStatus.Failed, LastError: "Disk full.", NextRun: null });
        Assert.Equal(LeaderJobStatus.Skipped, (await _test.RunJobAsync(replica.Node, "skips")).Status);
        Assert.Equal(LeaderJobStatus.Done, (await _test.RunJobAsync(replica.Node, "once")).Status);
    }

    [Fact]
    public async Task A_function_with_an_invalid_or_duplicate_name_fails_the_start_of_the_host()
    {
        await using var replica = new Replica("a", _test, election => election
            .AddLeaderJob("my job", JobSchedule.Manual, (_, _) => Task.CompletedTask)
            .AddLeaderJob("twice", JobSchedule.Manual, (_, _) => Task.CompletedTask)
            .AddLeaderJob("twice", JobSchedule.Manual, (_, _) => Task.CompletedTask));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(replica.StartAsync);

        Assert.Contains("a job's name is 'my job'", error.Message, StringComparison.Ordinal);
        Assert.Contains("'twice' is the name of a function and a function", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("AddHostedService", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_factory_creates_the_job_in_the_scope_of_its_run_and_can_be_added_under_several_names()
    {
        await using var replica = await LeadAsync(election => election
            .AddLeaderJob(services => new Export("orders", services.GetRequiredService<UnitOfWork>(), _journal))
            .AddLeaderJob(services => new Export("users", services.GetRequiredService<UnitOfWork>(), _journal)));

        await _test.RunJobAsync(replica.Node, "orders");
        await _test.RunJobAsync(replica.Node, "users");

        Assert.Equal(
            ["orders shares its scope: True", "users shares its scope: True"],
            _journal.Lines.Where(line => line.Contains("scope", StringComparison.Ordinal)));
        Assert.NotEqual(0, _journal.Count("orders disposed"));
    }

    [Fact]
    public async Task A_singleton_that_a_factory_returns_is_not_disposed_after_a_run()
    {
        await using var replica = await LeadAsync(election =>
        {
            election.Services.AddSingleton(_ => new Export("orders", null, _journal));
            election.AddLeaderJob(services => services.GetRequiredService<Export>());
        });

        await _test.RunJobAsync(replica.Node, "orders");

        Assert.Equal(0, _journal.Count("orders disposed"));
    }

    private async Task<Replica> LeadAsync(Action<ElectionBuilder> add)
    {
        var replica = await new Replica("a", _test, election =>
        {
            election.Services.AddScoped(_ => new UnitOfWork(_journal));
            add(election);
        }).StartAsync();
        await _test.LeadAsync(replica.Node);
        return replica;
    }

    private sealed class UnitOfWork(Journal journal) : IAsyncDisposable
    {
        public Task<int> SaveAsync(CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            journal.Write("saved");
            return Task.FromResult(1);
        }

        public ValueTask DisposeAsync()
        {
            journal.Write("disposed");
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Export(string name, UnitOfWork? work, Journal journal) : ILeaderJob, IDisposable
    {
        public string Name => name;

        public JobSchedule Schedule => JobSchedule.Manual;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            journal.Write($"{name} shares its scope: {work == context.Services.GetRequiredService<UnitOfWork>()}");
            return Task.FromResult(JobOutcome.Done);
        }

        public void Dispose() => journal.Write($"{name} disposed");
    }
}
