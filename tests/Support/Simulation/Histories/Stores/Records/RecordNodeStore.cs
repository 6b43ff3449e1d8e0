using AspireElection.Stores;
using AspireElection.Stores.Records;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The real <see cref="RecordElectionStore"/> of one process. Renewals are reported to the checkers when they are
/// called, because one renewal may take several requests.
/// </summary>
internal sealed class RecordNodeStore(RecordServer server, Connection connection, SeededRandom random)
    : IElectionStore, IStoreCapabilities
{
    private readonly RecordElectionStore _store = new(
        new RecordAdapter(server, connection),
        new RecordStoreOptions { PollPeriod = server.History.Plan.PollPeriod },
        connection.Host.Clock,
        () => (long)random.NextBits());

    public string Kind => _store.Kind;

    public StoreCapabilities Capabilities => StoreCapabilities.Of(_store);

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        _store.AcquireAsync(candidacy, cancellationToken);

    public ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        if (term.Election == History.Election)
            server.History.OnRequestSent(connection.Host.Node, "renew");
        return _store.RenewAsync(term, leaseDuration, cancellationToken);
    }

    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) =>
        _store.ReleaseAsync(term, cancellationToken);

    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        _store.ObserveAsync(election, cancellationToken);

    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken) =>
        _store.HeartbeatAsync(self, cancellationToken);

    public ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken) =>
        _store.ListAsync(election, cancellationToken);

    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken) =>
        _store.LeaveAsync(election, id, cancellationToken);

    public ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken) =>
        _store.RemoveStaleAsync(election, nodeTimeout, cancellationToken);

    public ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken) =>
        _store.ReadAsync(election, prefix, cancellationToken);

    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
        _store.WriteAsync(term, key, value, cancellationToken);

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
        _store.AppendAsync(term, log, entry, keep, cancellationToken);

    public ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken) =>
        _store.ReadLogAsync(election, log, cancellationToken);

    public ValueTask DisposeAsync() => _store.DisposeAsync();
}
