using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests which jobs are re-created for each run.</summary>
public sealed class ScopedJobTests
{
    private interface ISender;

    [Fact]
    public Task A_job_that_depends_on_a_mediator_is_recreated_for_each_run() =>
        AssertAsync<Mediator>(isRecreated: true);

    [Fact]
    public Task A_job_that_depends_on_a_mediator_from_a_factory_is_recreated_for_each_run() =>
        AssertAsync<ISender>(isRecreated: true);

    [Fact]
    public Task A_job_that_depends_on_a_scoped_service_with_only_DisposeAsync_is_recreated_for_each_run() =>
        AssertAsync<UnitOfWork>(isRecreated: true);

    [Fact]
    public Task A_job_that_depends_on_a_collection_containing_a_scoped_service_is_recreated_for_each_run() =>
        AssertAsync<IEnumerable<Handler>>(isRecreated: true);

    [Fact]
    public Task A_job_that_depends_on_IServiceProvider_is_created_only_once() =>
        AssertAsync<IServiceProvider>(isRecreated: false);

    [Fact]
    public Task A_job_that_depends_on_a_typed_HTTP_client_is_created_only_once() =>
        AssertAsync<Client>(isRecreated: false);

    [Fact]
    public async Task A_job_that_is_recreated_for_each_run_picks_up_a_changed_schedule_without_having_to_run_first()
    {
        var settings = new Settings();
        await using var test = new TestElection();
        await using var replica = await CreateReplica<UnitOfWork>(test, settings).StartAsync();
        await test.LeadAsync(replica.Node);

        settings.Cron = "* * * * * *";

        await Wait.UntilAsync(() => settings.Instances.Count > 0, "the job runs");
    }

    private static async Task AssertAsync<TDependency>(bool isRecreated)
    {
        var settings = new Settings();
        await using var test = new TestElection();
        await using var replica = await CreateReplica<TDependency>(test, settings).StartAsync();
        await test.LeadAsync(replica.Node);

        await test.RunJobAsync(replica.Node, "job");
        var state = await test.RunJobAsync(replica.Node, "job");

        Assert.Equal((null, isRecreated ? 2 : 1), (state.LastError, settings.Instances.Count));
    }

    private static Replica CreateReplica<TDependency>(TestElection test, Settings settings) => new(
        "one",
        test,
        election =>
        {
            election.Services.AddSingleton(settings)
                .AddScoped<UnitOfWork>()
                .AddTransient<Mediator>()
                .AddTransient<ISender>(services => services.GetRequiredService<Mediator>());
            election.Services.AddScoped<Handler>().AddSingleton<Handler>().AddHttpClient<Client>();
            election.AddLeaderJob<Job<TDependency>>();
        });

    private sealed class Settings
    {
        public string Cron { get; set; } = "0 0 29 2 *";

        public HashSet<object> Instances { get; } = new(ReferenceEqualityComparer.Instance);
    }

    private sealed record Mediator(IServiceProvider Services) : ISender;

    private sealed record Client(HttpClient Http);

    private sealed class Handler;

    private sealed class UnitOfWork : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await Task.Yield();
    }

    private sealed record Job<TDependency>(Settings Settings, TDependency Dependency) : ILeaderJob
    {
        public string Name => "job";

        public JobSchedule Schedule { get; } = JobSchedule.Cron(Settings.Cron);

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            Settings.Instances.Add(this);
            return Task.FromResult(JobOutcome.Done);
        }
    }
}
