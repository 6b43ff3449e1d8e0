namespace AspireElection.Tests.Simulation;

/// <summary>Wraps a real store with hooks through which a test can observe calls and inject faults.</summary>
internal sealed class InterceptedStore(IElectionStore store) : IElectionStore
{
    public Func<Func<ValueTask<RenewAnswer>>, CancellationToken, ValueTask<RenewAnswer>>? OnRenew { get; set; }

    public Func<Func<ValueTask<Grant>>, ValueTask<Grant>>? OnAcquire { get; set; }

    public Func<IAsyncEnumerable<Sighting>, IAsyncEnumerable<Sighting>>? OnObserve { get; set; }

    public Action? OnRelease { get; set; }

    public Action? OnHeartbeat { get; set; }

    public Action? OnRemoveStale { get; set; }

    /// <summary>Called with the election's name before its ledger is read.</summary>
    public Action<string>? OnRead { get; set; }

    /// <summary>Called with the entries that a read of a ledger has returned.</summary>
    public Action<IReadOnlyDictionary<string, string>>? OnEntriesRead { get; set; }

    /// <summary>Selects the ledger keys that reads omit, as if the store had lost them.</summary>
    public Func<string, bool>? Hides { get; set; }

    /// <summary>Called with the election's name before each write to a ledger.</summary>
    public Action<string>? OnWrite { get; set; }

    /// <summary>Called with the key and the value of each write.</summary>
    public Action<string, string>? OnWriteEntry { get; set; }

    /// <summary>Delays each write, given its key and its token.</summary>
    public Func<string, CancellationToken, Task>? WriteWaitsFor { get; set; }

    public Action? OnReadLog { get; set; }

    public Action? OnList { get; set; }

    public Task ListWaitsFor { get; set; } = Task.CompletedTask;

    /// <summary>
    /// When set, store calls throw this exception, except for listing members and appending to or reading a log.
    /// </summary>
    public Exception? Failure { get; set; }

    /// <summary>Whether heartbeats never complete.</summary>
    public bool HeartbeatsHang { get; set; }

    /// <summary>When set, supplies the result of heartbeats instead of the store.</summary>
    public Func<Member, IReadOnlyList<Member>>? HeartbeatResult { get; set; }

    public int Renewals { get; private set; }

    public Candidacy? Candidacy { get; private set; }

    public string Kind => store.Kind;

    public string Promise => store.Promise;

    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        ThrowIfFailing();
        Candidacy = candidacy;
        return OnAcquire is { } fault
            ? await fault(() => store.AcquireAsync(candidacy, cancellationToken))
            : await store.AcquireAsync(candidacy, cancellationToken);
    }

    public async ValueTask<RenewAnswer> RenewAsync(
        Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        Renewals++;
        ThrowIfFailing();
        return OnRenew is { } fault
            ? await fault(() => store.RenewAsync(term, leaseDuration, cancellationToken), cancellationToken)
            : await store.RenewAsync(term, leaseDuration, cancellationToken);
    }

    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        OnRelease?.Invoke();
        ThrowIfFailing();
        return store.ReleaseAsync(term, cancellationToken);
    }

    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken)
    {
        ThrowIfFailing();
        var sightings = store.ObserveAsync(election, cancellationToken);
        return OnObserve is { } fault ? fault(sightings) : sightings;
    }

    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        OnHeartbeat?.Invoke();
        ThrowIfFailing();
        if (HeartbeatsHang)
            return new ValueTask<IReadOnlyList<Member>>(new TaskCompletionSource<IReadOnlyList<Member>>().Task);
        return HeartbeatResult is { } heartbeatResult
            ? new ValueTask<IReadOnlyList<Member>>(heartbeatResult(self))
            : store.HeartbeatAsync(self, cancellationToken);
    }

    public async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken)
    {
        OnList?.Invoke();
        await ListWaitsFor;
        return await store.ListAsync(election, cancellationToken);
    }

    public ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        ThrowIfFailing();
        return store.LeaveAsync(election, id, cancellationToken);
    }

    public ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken)
    {
        OnRemoveStale?.Invoke();
        ThrowIfFailing();
        return store.RemoveStaleAsync(election, nodeTimeout, cancellationToken);
    }

    public ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        OnRead?.Invoke(election);
        ThrowIfFailing();
        var read = store.ReadAsync(election, prefix, cancellationToken);
        return OnEntriesRead is null && Hides is null ? read : InterceptAsync();

        async ValueTask<IReadOnlyDictionary<string, string>> InterceptAsync()
        {
            var entries = (await read).Where(entry => Hides?.Invoke(entry.Key) != true).ToDictionary();
            OnEntriesRead?.Invoke(entries);
            return entries;
        }
    }

    public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        OnWrite?.Invoke(term.Election);
        OnWriteEntry?.Invoke(key, value);
        ThrowIfFailing();
        if (WriteWaitsFor is { } wait)
            await wait(key, cancellationToken);

        await store.WriteAsync(term, key, value, cancellationToken);
    }

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
        store.AppendAsync(term, log, entry, keep, cancellationToken);

    public ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        OnReadLog?.Invoke();
        return store.ReadLogAsync(election, log, cancellationToken);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private void ThrowIfFailing()
    {
        if (Failure is { } failure)
            throw failure;
    }
}
