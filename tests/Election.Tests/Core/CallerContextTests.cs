using AspireElection.History;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using static AspireElection.Conformance.BlockedThread;

namespace AspireElection.Tests.Core;

/// <summary>
/// Verifies that a caller can block on any call without a deadlock, whatever its synchronization context or task
/// scheduler.
/// </summary>
public sealed class CallerContextTests
{
    private static readonly Dictionary<string, Action<Replica>> Calls = new()
    {
        ["stop the host"] = replica => Block(replica.Host.StopAsync()),
        ["dispose the host"] = replica => replica.Host.Dispose(),
        ["stop the candidate"] = replica => Block(replica.Node.StopAsync()),
        ["resign"] = replica => Block(replica.Node.ResignAsync()),
        ["campaign and dispose the leadership"] =
            replica => Block(Block(new ValueTask<Leadership>(replica.Node.CampaignAsync())).DisposeAsync()),
        ["read the jobs"] = replica => Block(JobState.ReadAllAsync(replica.Node.Store, Replica.Election, default)),
        ["read the history"] = replica => Block(Transition.ReadAllAsync(replica.Node.Store, Replica.Election, default)),
        ["observe"] = replica =>
        {
            var changes = replica.Node.ObserveAsync().GetAsyncEnumerator();
            var next = changes.MoveNextAsync();
            Block(replica.Node.ResignAsync());
            Block(next);
            Block(changes.MoveNextAsync());
            Block(changes.DisposeAsync());
        },
    };

    public static TheoryData<string> Names => [.. Calls.Keys];

    [Theory, MemberData(nameof(Names))]
    public Task A_blocked_UI_thread_can_wait_for_a_job_and_then_block_on_another_call(string call) =>
        RunAsync(() => WaitForJobsThenCall(Calls[call]));

    [Fact]
    public Task Blocking_on_job_waits_and_host_disposal_does_not_deadlock_a_serial_scheduler() => Task.Factory
        .StartNew(
            () => WaitForJobsThenCall(Calls["dispose the host"]),
            CancellationToken.None,
            TaskCreationOptions.None,
            new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler)
        .WaitAsync(TimeSpan.FromMinutes(1));

    [Fact]
    public Task A_blocked_UI_thread_can_drive_a_TestElection() => RunAsync(() =>
    {
        var test = new TestElection();
        var replica = CreateReplica(test);
        Block(test.LeadAsync(replica.Node));
        Block(test.RunJobAsync(replica.Node, "job"));
        Block(test.LoseAsync(replica.Node));
        replica.Host.Dispose();
        Block(test.DisposeAsync());
    });

    private static void WaitForJobsThenCall(Action<Replica> call)
    {
        var store = new YieldingStore(new InProcessStore());
        var replica = CreateReplica(store);
        Block(replica.Node.WaitForJobAsync("migrations"));
        Block(replica.Node.WaitForJobAsync("job"));
        Block(replica.Host.StartAsync());
        call(replica);
        replica.Host.Dispose();
        Block(store.DisposeAsync());
    }

    private static Replica CreateReplica(IElectionStore store) =>
        new("one", store, election => election.AddStep(() => { }).AddJob("job", JobSchedule.Once("1"), () => { }));
}
