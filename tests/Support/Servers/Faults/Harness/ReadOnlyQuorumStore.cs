using AspireElection.Stores.Quorum;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A read-only view of a quorum's elections for a process that is not a peer. Write operations throw.
/// </summary>
internal sealed class ReadOnlyQuorumStore(QuorumClient client) : IElectionStore
{
    private const string ReadOnlyMessage = "This store is read-only. Only a quorum peer can participate in elections.";

    public string Kind => "quorum";

    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        client.ObserveAsync(election, cancellationToken);

    public async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken) =>
        await client.ListAsync(election, cancellationToken);

    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken) =>
        await client.ReadAsync(election, prefix, cancellationToken);

    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken) =>
        await client.ReadLogAsync(election, log, cancellationToken);

    public ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
        throw new NotSupportedException(ReadOnlyMessage);

    public ValueTask DisposeAsync() => client.DisposeAsync();
}
