using System.Collections.Concurrent;
using AspireElection.Stores;
using AspireElection.Stores.Quorum;
using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.StateMachine;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Quorum;

/// <summary>Tests Raft groups whose message latency exceeds the retry interval for read confirmations.</summary>
public sealed class SlowGroupsTests : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(120);

    private readonly string _folder = Directory.CreateTempSubdirectory("quorum-slow-").FullName;
    private readonly ConcurrentDictionary<string, Group> _groups = new();
    private TimeSpan _latency;

    public async ValueTask DisposeAsync()
    {
        foreach (var group in _groups.Values)
            await group.DisposeAsync();
        SharedFile.Retry(() => Directory.Delete(_folder, recursive: true));
    }

    [Fact]
    public async Task A_ledger_read_completes_even_if_each_heartbeat_round_takes_longer_than_the_retry_interval()
    {
        var list = new[] { "a", "b", "c" }.ToDictionary(id => id, id => new Uri($"http://{id}:1"));
        var reporter = new QuorumReporter(NullLogger.Instance, BootClock.Instance);
        foreach (var id in list.Keys)
        {
            _groups[id] = new Group(
                "e", new PeerList(id, list, []), Path.Combine(_folder, id, "log"), BootClock.Instance,
                new Random(id[0]), message => _ = DeliverAsync(message), reporter);
        }

        var candidacy = new Candidacy("e", new CandidateId("a", "1"), TimeSpan.FromSeconds(60));
        await _groups["a"].AcquireAsync(candidacy, default).WaitAsync(Timeout);
        _latency = Latency;
        var response =
            await _groups["a"].ReadAsync(new LedgerQuery(IsLog: false, string.Empty), default).WaitAsync(Timeout);
        Assert.Equal(LedgerOutcome.Done, response.Outcome);
    }

    private async Task DeliverAsync(RaftMessage message)
    {
        await Task.Delay(_latency);
        if (_groups.TryGetValue(message.To, out var group))
            group.Receive(message);
    }
}
