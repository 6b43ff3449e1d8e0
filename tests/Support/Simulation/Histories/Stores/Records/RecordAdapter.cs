using AspireElection.Stores.Records;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The adapter of one process. Like a driver with a connection pool, it keeps no order between requests, and a request
/// that it has abandoned may still be applied.
/// </summary>
internal sealed class RecordAdapter(RecordServer server, Connection connection) : IRecordStore
{
    private readonly Dictionary<string, LeaseContent> _leaseVersions = [];
    private readonly List<long> _seenTokens = [];

    private History History => server.History;

    /// <summary>Whether a change of the lease record starts a term.</summary>
    public static bool IsAcquisition(LeaseContent before, LeaseContent after) =>
        after.Term is { Released: false } term &&
        (before.Term is not { Released: false } last ||
            (last.Token, last.Incarnation, last.Since) != (term.Token, term.Incarnation, term.Since));

    public async ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken) =>
        Note(
            key,
            await WaitAsync(connection.RequestAsync($"read {key}", () => server.Read(key)), cancellationToken),
            cancellationToken);

    public async ValueTask<IReadOnlyDictionary<string, StoredRecord>> ReadManyAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var request = connection.RequestAsync(
            $"read {string.Join(' ', keys)}",
            () => keys.Where(key => server.Read(key) is not null).ToDictionary(key => key, key => server.Read(key)!));
        var records = await WaitAsync(request, cancellationToken);
        Note(RecordChanges.LeaseKey, records.GetValueOrDefault(RecordChanges.LeaseKey), cancellationToken);
        return records;
    }

    public async ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        var lease = key.EndsWith(RecordChanges.LeaseSuffix, StringComparison.Ordinal)
            ? RecordFormat.Parse<LeaseContent>(value)!.Content
            : null;
        var operation = key == RecordChanges.LeaseKey ? NameOf(expectedVersion, lease!) : $"write {key}";
        var write = new RecordWrite(
            key, value, expectedVersion, connection.Host, lease, operation == "acquire" ? [.. _seenTokens] : []);
        var version = await SendAsync(operation);
        if (server.Strikes(FaultKind.RepeatedWrites))
            version = await SendAsync($"repeat: {operation}");
        if (version is not null && key == RecordChanges.LeaseKey)
            Note(version, lease!);
        return version;

        Task<string?> SendAsync(string name) => WaitAsync(
            connection.RequestAsync<string?>(name, responder => server.Write(write, responder)), cancellationToken);
    }

    public async ValueTask<DateTimeOffset?> GetTimeAsync(CancellationToken cancellationToken)
    {
        if (!History.Plan.HasServerTime)
            return null;
        var sentAt = History.Time.Now;
        var request = connection.RequestAsync(
            "time", () => DateTimeOffset.FromUnixTimeSeconds(server.UtcNow.ToUnixTimeSeconds()));
        var time = await WaitAsync(request, cancellationToken);
        server.SlowestTimeRequest = Math.Max(server.SlowestTimeRequest, History.Time.Now - sentAt);
        return time;
    }

    private Task<T> WaitAsync<T>(Task<T> request, CancellationToken cancellationToken) =>
        Timing.BoundedWait.AbandonOn(
            request, History.Plan.StoreHasNoTimeouts ? CancellationToken.None : cancellationToken);

    /// <summary>Names a write of the lease record for the event log and the checkers.</summary>
    private string NameOf(string? expectedVersion, LeaseContent after)
    {
        var before = _leaseVersions.GetValueOrDefault(expectedVersion ?? string.Empty, LeaseContent.Empty);
        return IsAcquisition(before, after) ? "acquire"
            : after.Term?.Released != before.Term?.Released ? "release"
            : after.Queue.Count < before.Queue.Count ? "leave the queue"
            : after.Queue.SequenceEqual(before.Queue) ? "extend the lease"
            : "enter the queue";
    }

    /// <summary>Records the lease that a read returned, unless the candidate had stopped waiting for it.</summary>
    private StoredRecord? Note(string key, StoredRecord? record, CancellationToken timeout)
    {
        if (key == RecordChanges.LeaseKey && record is not null && !timeout.IsCancellationRequested &&
            !_leaseVersions.ContainsKey(record.Version))
            Note(record.Version, RecordFormat.Parse<LeaseContent>(record.Value)!.Content);
        return record;
    }

    private void Note(string version, LeaseContent lease)
    {
        _leaseVersions[version] = lease;
        if (lease.Term is { } term && !_seenTokens.Contains(term.Token))
            _seenTokens.Add(term.Token);
    }
}
