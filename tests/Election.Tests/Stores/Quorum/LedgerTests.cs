using AspireElection.Conformance;

namespace AspireElection.Stores.Quorum;

/// <summary>What a ledger answers when connections are slow or silent, or more is written than there is room for.</summary>
public sealed class LedgerTests : StoreFacts
{
    private PeersInProcess _peers = null!;
    private Term _term = null!;

    /// <summary>The first of three leads.</summary>
    public override async ValueTask InitializeAsync()
    {
        _peers = Keep(await PeersInProcess.StartAsync(3));
        _term = (await Acquire(_peers.Stores[0], Stand("p1"))).Term;
    }

    [Fact]
    public async Task A_forwarded_write_without_an_answer_is_said_to_be_unknown_and_never_sent_again()
    {
        await _peers.Stores[1].AppendAsync(_term, "log", "known", 10, default).AsTask().WaitAsync(Bound);
        _peers.Stores[0].IsCut = static () => true;
        var unknown = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => _peers.Stores[1].AppendAsync(_term, "log", "unknown", 10, default).AsTask().WaitAsync(Bound));
        Assert.Contains("may have been applied or not", unknown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Writes_that_wait_for_a_majority_count_for_the_room_that_is_left()
    {
        _peers.Stores[1].IsCut = _peers.Stores[2].IsCut = static () => true;
        var text = new string('x', 200_000);
        var writes = Enumerable.Range(0, 9).Select(n => WriteAsync(n)).ToList();
        // Behind them all in the same queue.
        await _peers.Stores[0].WaitingAsync(Election);
        _peers.Stores[1].IsCut = _peers.Stores[2].IsCut = static () => false;
        var taken = (await Task.WhenAll(writes)).Count(t => t);
        Assert.InRange(taken, 1, 5);
        Assert.Equal(taken, (await _peers.Stores[0].ReadAsync(Election, "key", default).AsTask().WaitAsync(Bound)).Count);

        async Task<bool> WriteAsync(int n)
        {
            try
            {
                await _peers.Stores[0].WriteAsync(_term, $"key-{n}", text, default).AsTask().WaitAsync(Bound);
                return true;
            }
            catch (StoreUnavailableException)
            {
                // There was no room.
                return false;
            }
        }
    }

    [Fact]
    public async Task A_write_that_the_end_of_the_term_overtook_is_unknown_not_stale()
    {
        _peers.Stores[1].IsCut = _peers.Stores[2].IsCut = static () => true;
        var write = _peers.Stores[0].WriteAsync(_term, "key", "value", default).AsTask();
        await _peers.Stores[0].WaitingAsync(Election);
        await _peers.Stores[0].ReleaseAsync(_term, default).AsTask().WaitAsync(Bound);
        var unknown = await Assert.ThrowsAsync<StoreUnavailableException>(() => write.WaitAsync(Bound));
        Assert.Contains("may have been applied or not", unknown.Message, StringComparison.Ordinal);
    }
}
