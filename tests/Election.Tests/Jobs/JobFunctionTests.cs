using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests functions whose task has another task or an outcome as its result.</summary>
public sealed class JobFunctionTests : IAsyncLifetime
{
    private const string Failure = "failed after the first await";

    private static readonly JobSchedule Once = JobSchedule.Once("v1");

    private readonly InProcessStore _store = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory, Suite(TestSuite.Slow)]
    [InlineData("job")]
    [InlineData("partitioned job")]
    [InlineData("migration")]
    [InlineData("while leading")]
    public async Task The_failure_of_an_inner_task_is_the_failure_of_the_work(string kind)
    {
        await using var replica = new Replica(
            "one",
            _store,
            election => _ = kind switch
            {
                "job" => election.AddLeaderJob("job", Once, (_, _) => StartNew(FailAsync)),
                "partitioned job" => election.AddPartitionedJob("job", Once, 1, (_, _) => StartNew(FailAsync)),
                "migration" => election.ListenFirst().AddMigrations<IServiceProvider>((_, _) => StartNew(FailAsync)),
                _ => election,
            },
            options =>
            {
                if (kind == "while leading")
                    options.WhileLeading.Add(_ => StartNew(FailAsync));
            });

        await replica.StartAsync();

        await replica.UntilLoggedAsync(kind == "while leading" ? "the leader's work failed" : Failure);
    }

    [Theory]
    [InlineData("with a result")]
    [InlineData("nested twice")]
    [InlineData("value task")]
    [InlineData("several")]
    [InlineData("asynchronous method")]
    public async Task An_inner_task_of_any_type_is_awaited(string shape)
    {
        await using var replica = await StartAsync(election => election.AddLeaderJob("job", Once, (_, _) => Start()));

        await Wait.UntilAsync(
            async () => (await replica.StateAsync("job"))?.LastError?.Contains(Failure) == true, "the job fails");

        Task Start() => shape switch
        {
            "with a result" => StartNew(FailWithResultAsync),
            "nested twice" => StartNew(() => StartNew(FailAsync)),
            "value task" => StartNew(async ValueTask () => await FailAsync()),
            "several" => Task.WhenAll(StartNew(() => Task.CompletedTask), StartNew(FailAsync)),
            _ => ReturnTaskAsync(),
        };

        static async Task<int> FailWithResultAsync()
        {
            await FailAsync();
            return 1;
        }

        static async Task<Task<int>> ReturnTaskAsync()
        {
            await Task.Yield();
            return FailWithResultAsync();
        }
    }

    [Theory]
    [InlineData("lambda")]
    [InlineData("plain delegate")]
    [InlineData("nested")]
    public async Task A_partition_whose_function_returns_Skipped_is_skipped(string shape)
    {
        Func<JobContext, CancellationToken, Task> plain = (_, _) => SkipAsync();
        await using var replica = await StartAsync(election => _ = shape switch
        {
            "lambda" => election.AddPartitionedJob("job", Once, ListAsync, async (_, _) => await SkipAsync()),
            "plain delegate" => election.AddPartitionedJob("job", Once, ListAsync, plain),
            _ => election.AddPartitionedJob("job", Once, ListAsync, (_, _) => StartNew(SkipAsync)),
        });

        await Wait.UntilAsync(
            async () =>
            {
                var map = await replica.Node.GetPartitionsAsync("job");
                return map.Find("north") is { } partition &&
                    await map.GetJobStateAsync(partition) is { Status: LeaderJobStatus.Skipped };
            },
            "the tenant is skipped");

        static Task<IEnumerable<string>> ListAsync(IServiceProvider services, CancellationToken token) =>
            Task.FromResult<IEnumerable<string>>(["north"]);
    }

    private static Task<T> StartNew<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.None, TaskScheduler.Default);

    private static async Task FailAsync()
    {
        await Task.Yield();
        throw new InvalidOperationException(Failure);
    }

    private static async Task<JobOutcome> SkipAsync()
    {
        await Task.Yield();
        return JobOutcome.Skipped("the source is not ready");
    }

    private Task<Replica> StartAsync(Action<ElectionBuilder> add) => new Replica("one", _store, add).StartAsync();
}
