using AspireElection.Conformance;

namespace AspireElection.Tests.Quorum;

/// <summary>Tests the ledger when peers are slow or unresponsive, or when writes exceed its capacity.</summary>
public sealed class LedgerTests : StoreTestBase
{
    private PeersInProcess _peers = null!;
    private Term _term = null!;

    /// <summary>Starts three peers and makes the first one the leader.</summary>
    public override async ValueTask InitializeAsync()
    {
        _peers = DisposeAfterTest(await PeersInProcess.StartAsync(3));
        _term = (await Acquire(_peers.Stores[0], CreateCandidacy("p1"))).Term;
    }

    [Fact]
    public async Task A_ledger_write_forwarded_to_an_unresponsive_leader_reports_an_unknown_outcome_without_retry()
    {
        await _peers.Stores[1].AppendAsync(_term, "log", "known", 10, default).AsTask().WaitAsync(WaitTimeout);
        _peers.Stores[0].IsIsolated = static () => true;
        var unknown = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => _peers.Stores[1].AppendAsync(_term, "log", "unknown", 10, default).AsTask().WaitAsync(WaitTimeout));
        Assert.Contains("may or may not have been applied", unknown.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_calls_of_an_isolated_peer_end_when_they_are_canceled(int peer)
    {
        var store = _peers.Stores[peer];
        store.IsIsolated = static () => true;
        using var cancellation = new CancellationTokenSource();
        Task[] calls =
        [
            store.ReadAsync(Election, "key", cancellation.Token).AsTask(),
            store.ReadLogAsync(Election, "log", cancellation.Token).AsTask(),
            store.WriteAsync(_term, "key", "value", cancellation.Token).AsTask(),
            store.AppendAsync(_term, "log", "entry", 9, cancellation.Token).AsTask(),
        ];

        await cancellation.CancelAsync();

        foreach (var call in calls)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task Uncommitted_writes_count_toward_the_ledger_capacity()
    {
        _peers.Stores[1].IsIsolated = _peers.Stores[2].IsIsolated = static () => true;
        var text = new string('x', 200_000);
        var writes = Enumerable.Range(0, 9).Select(n => WriteAsync(n)).ToList();
        // The peer queues this call after the ledger writes, so they have all been processed when it returns.
        await _peers.Stores[0].CountWaitingAsync(Election);
        _peers.Stores[1].IsIsolated = _peers.Stores[2].IsIsolated = static () => false;
        var accepted = (await Task.WhenAll(writes)).Count(t => t);
        Assert.InRange(accepted, 1, 5);
        Assert.Equal(
            accepted,
            (await _peers.Stores[0].ReadAsync(Election, "key", default).AsTask().WaitAsync(WaitTimeout)).Count);

        async Task<bool> WriteAsync(int n)
        {
            try
            {
                await _peers.Stores[0].WriteAsync(_term, $"key-{n}", text, default).AsTask().WaitAsync(WaitTimeout);
                return true;
            }
            catch (StoreUnavailableException)
            {
                // The ledger had no room for this write.
                return false;
            }
        }
    }

    [Fact]
    public async Task A_write_pending_when_the_term_ends_reports_an_unknown_outcome_rather_than_a_stale_term()
    {
        _peers.Stores[1].IsIsolated = _peers.Stores[2].IsIsolated = static () => true;
        var write = _peers.Stores[0].WriteAsync(_term, "key", "value", default).AsTask();
        await _peers.Stores[0].CountWaitingAsync(Election);
        await _peers.Stores[0].ReleaseAsync(_term, default).AsTask().WaitAsync(WaitTimeout);
        var unknown = await Assert.ThrowsAsync<StoreUnavailableException>(() => write.WaitAsync(WaitTimeout));
        Assert.Contains("may or may not have been applied", unknown.Message, StringComparison.Ordinal);
    }
}
