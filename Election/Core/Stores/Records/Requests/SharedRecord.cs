using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>One version of a record.</summary>
/// <param name="Content">The content, which is empty if the record does not exist.</param>
/// <param name="Version">The adapter's version, or null if the record does not exist.</param>
/// <param name="Sequence">See <see cref="Envelope{T}.Sequence"/>.</param>
/// <param name="WriteId">See <see cref="Envelope{T}.WriteId"/>.</param>
/// <param name="ReceivedAt">The timestamp at which the response arrived.</param>
internal sealed record RecordView<T>(T Content, string? Version, long Sequence, string? WriteId, long ReceivedAt);

/// <param name="IsWritten">Whether the write was applied.</param>
/// <param name="View">The record after the write, or as it was found instead.</param>
internal readonly record struct WriteResult<T>(bool IsWritten, RecordView<T> View);

internal enum UpdateMode
{
    /// <summary>
    /// The caller is normally the only writer. It starts from the cached record and retries immediately, so that it
    /// wins against writers that back off.
    /// </summary>
    Owner,

    /// <summary>The caller reads first, and backs off for a random time after a conflict.</summary>
    Contended,
}

/// <summary>Reads and conditionally writes one record, and caches its latest known version.</summary>
/// <param name="client">Sends the requests.</param>
/// <param name="election">The name of the election.</param>
/// <param name="onLatest">
/// Called under a lock with each view that replaces the cached one. If it is null, nothing is cached.
/// </param>
internal sealed class SharedRecord<T>(RecordClient client, string election, Action<RecordView<T>>? onLatest = null)
    where T : class, IRecordContent<T>
{
    private const int MaxAttempts = 40;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(640);

    private readonly string _key = $"{election}.{T.Name}";
    private readonly Lock _gate = new();
    private volatile RecordView<T>? _latest;
    private volatile Parsed? _parsed;
    private volatile bool _isUnreadable;

    /// <summary>Whether this is one of possibly thousands of records, whose requests are combined or queued.</summary>
    public bool IsPartition { get; } =
        PartitionElections.IsPartitioned(election) && !PartitionElections.IsPlan(election);

    /// <summary>Whether reads bypass the rate limit of polls, because work is waiting for them.</summary>
    public bool ReadsImmediately { get; init; }

    /// <summary>Whether an unchanged record is parsed only once, which keeps its content in memory.</summary>
    public bool KeepsParsed { get; init; } = onLatest is not null;

    /// <summary>Whether the last read found the record damaged or in a newer format.</summary>
    public bool IsUnreadable => _isUnreadable;

    public async Task<RecordView<T>> ReadAsync(TimeSpan timeout)
    {
        var before = _latest;
        var stored = ReadsImmediately
            ? await client.ReadImmediatelyAsync(_key, timeout)
            : await client.ReadAsync(_key, IsPartition, timeout);
        return Cache(before, Parse(stored));
    }

    public void ForgetParsed() => _parsed = null;

    /// <summary>Waits for a turn if a write that replaces this version needs a separate request.</summary>
    public async ValueTask<IDisposable?> EnterWriteQueueAsync(RecordView<T> basis, CancellationToken cancellation) =>
        IsPartition && !IsCombined(basis) ? await client.EnterWriteQueueAsync(cancellation) : null;

    /// <summary>Writes the content if the record is still at the given version.</summary>
    /// <param name="basis">The version to replace.</param>
    /// <param name="content">The new content.</param>
    /// <param name="timeout">The timeout of each request.</param>
    /// <param name="isOwner">
    /// Whether the caller holds the lease. It does not spend a second timeout on finding out the outcome, because the
    /// leader has given up on a renewal by then, and would log its own timeout instead of the adapter's error.
    /// </param>
    /// <exception cref="StoreUnavailableException">The outcome is unknown.</exception>
    public async Task<WriteResult<T>> TryWriteAsync(
        RecordView<T> basis, T content, TimeSpan timeout, bool isOwner = false)
    {
        var sentAt = client.Clock.GetTimestamp();
        var envelope = new Envelope<T>(RecordFormat.Current, basis.Sequence + 1, client.CreateId(), content);
        var (value, before) = (RecordFormat.Serialize(envelope), _latest);
        try
        {
            using var turn = content is LedgerContent or EntryContent ? await client.EnterLedgerQueueAsync() : null;
            var write = IsCombined(basis)
                ? client.UpdateAsync(new(_key, value, basis.Version!), isOwner, timeout)
                : client.WriteAsync(_key, value, basis.Version, timeout);
            if (await write is { } version)
            {
                Remember(value, envelope);
                return new(true, Cache(before, ToView(envelope, version)));
            }
        }
        catch (StoreUnavailableException) when (!isOwner || client.Clock.GetElapsedTime(sentAt) < timeout / 2)
        {
            // Only the response may have been lost. If the write is not found, it can still be in flight.
            if (await TryReadAsync(timeout) is { } found && found.WriteId == envelope.WriteId)
                return new(true, found);
            throw;
        }

        // A driver that repeats a request after losing the response conflicts with its own first attempt.
        var isLeaderWaiting = isOwner && content is LeaseContent && !IsPartition;
        var current = await (isLeaderWaiting ? ReadUnpacedAsync(timeout) : ReadAsync(timeout));
        return new(current.WriteId == envelope.WriteId, current);
    }

    /// <summary>Applies a change, and applies it again to the newer record after each conflict.</summary>
    /// <param name="change">Returns the new content, or null to write nothing.</param>
    /// <param name="mode">How the update competes with other writers.</param>
    /// <param name="timeout">The timeout of each request.</param>
    /// <param name="cancellationToken">Prevents further writes. A request in flight is awaited.</param>
    public async Task<WriteResult<T>> UpdateAsync(
        Func<T, T?> change, UpdateMode mode, TimeSpan timeout, CancellationToken cancellationToken)
    {
        // The cache may be stale, so only a read can show that there is nothing to write.
        var view = mode == UpdateMode.Owner && _latest is { } cached && change(cached.Content) is not null
            ? cached
            : await ReadAsync(timeout);
        var backoff = FirstBackoff;
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (change(view.Content) is not { } content)
                return new(false, view);
            bool isWritten;
            using (mode == UpdateMode.Contended ? await EnterWriteQueueAsync(view, cancellationToken) : null)
                (isWritten, view) = await TryWriteAsync(view, content, timeout, mode == UpdateMode.Owner);
            if (isWritten)
                return new(true, view);
            if (mode == UpdateMode.Owner)
                continue;
            await Task.Delay(client.Jitter(backoff).ForTimer(), client.Clock, cancellationToken);
            backoff = backoff < MaxBackoff ? backoff * 2 : backoff;
            view = await ReadAsync(timeout);
        }

        throw client.CreateException(
            $"a write to the record '{_key}' conflicted {MaxAttempts} times in a row; " +
            "check that the election has at most 100 nodes, and that reads do not go to a replica");
    }

    /// <summary>Ledgers can be too large to combine, and an adapter creates records one at a time.</summary>
    private bool IsCombined(RecordView<T> basis) =>
        IsPartition && basis is { Content: LeaseContent, Version: not null };

    /// <summary>Behind the polls, each candidate that joins the queue would delay a renewal by one batch.</summary>
    private async Task<RecordView<T>> ReadUnpacedAsync(TimeSpan timeout)
    {
        var before = _latest;
        var stored = await client.SendReadAsync([_key], timeout);
        return Cache(before, Parse(stored.GetValueOrDefault(_key)));
    }

    private async Task<RecordView<T>?> TryReadAsync(TimeSpan timeout)
    {
        try
        {
            return await ReadAsync(timeout);
        }
        catch (StoreUnavailableException)
        {
            return null;
        }
    }

    /// <summary>
    /// Caches a response unless a newer one has overtaken it. If no response arrived during the request, this one is
    /// the newest even with a lower sequence number, because the store has then lost data.
    /// </summary>
    private RecordView<T> Cache(RecordView<T>? beforeRequest, RecordView<T> view)
    {
        lock (_gate)
        {
            if (onLatest is not null && (ReferenceEquals(_latest, beforeRequest) || view.Sequence >= _latest!.Sequence))
            {
                _latest = view;
                onLatest(view);
            }
        }

        return view;
    }

    private RecordView<T> Parse(StoredRecord? stored)
    {
        var envelope = stored is null ? null : ParseEnvelope(stored.Value);
        var problem = stored is not null && envelope is null ? FindProblem(stored.Value) : null;
        _isUnreadable = problem is not null;
        if (problem is not null)
            throw new StoreUnavailableException($"{client.Kind}: record '{_key}' {problem}") { IsUnsuitable = true };
        return envelope is null
            ? new(T.Empty, stored?.Version, 0, null, client.Clock.GetTimestamp())
            : ToView(envelope, stored!.Version);
    }

    /// <summary>Returns null if the text is unreadable.</summary>
    private Envelope<T>? ParseEnvelope(string text)
    {
        // Most polls find the record unchanged.
        if (_parsed is { } last && last.Text == text)
            return last.Envelope;
        return Remember(text, RecordFormat.Parse<T>(text));
    }

    private Envelope<T>? Remember(string text, Envelope<T>? envelope)
    {
        _parsed = !KeepsParsed || envelope is null ? null : new(text, envelope);
        return envelope;
    }

    /// <summary>Returns why an unreadable record must not be overwritten, or null if it may count as empty.</summary>
    private static string? FindProblem(string unreadable)
    {
        var format = RecordFormat.FormatOf(unreadable);
        if (format > RecordFormat.Current)
            return $"has format version {format}, which this release cannot read; upgrade this node";
        if (T.Remedy is { } remedy)
            return $"is damaged, and was left unchanged; {remedy}";
        return null;
    }

    private RecordView<T> ToView(Envelope<T> envelope, string version) =>
        new(envelope.Content, version, envelope.Sequence, envelope.WriteId, client.Clock.GetTimestamp());

    private sealed record Parsed(string Text, Envelope<T> Envelope);
}
