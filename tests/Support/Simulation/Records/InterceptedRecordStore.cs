using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

/// <summary>Counts the requests of one process to a shared record store, and lets a test interfere with them.</summary>
internal sealed class InterceptedRecordStore(IRecordStore inner) : IRecordStore
{
    public int Requests { get; private set; }

    /// <summary>The number of requests after which every further one fails.</summary>
    public int MaxRequests { get; init; } = int.MaxValue;

    /// <summary>Replaces the next read of one key. Its argument performs the read.</summary>
    public Func<Func<Task<StoredRecord?>>, Task<StoredRecord?>>? NextRead { get; set; }

    /// <summary>Replaces the next write. Its argument performs the write.</summary>
    public Func<Func<Task<string?>>, Task<string?>>? NextWrite { get; set; }

    /// <summary>Runs before every request.</summary>
    public Func<CancellationToken, Task> BeforeRequest { get; set; } = _ => Task.CompletedTask;

    public DateTimeOffset? ServerTime { get; set; }

    public async ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        (var intercept, NextRead) = (NextRead ?? (read => read()), null);
        return await intercept(async () => await inner.ReadAsync(key, cancellationToken));
    }

    public async ValueTask<IReadOnlyDictionary<string, StoredRecord>> ReadManyAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        return await inner.ReadManyAsync(keys, cancellationToken);
    }

    public async ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        (var intercept, NextWrite) = (NextWrite ?? (write => write()), null);
        return await intercept(async () => await inner.WriteAsync(key, value, expectedVersion, cancellationToken));
    }

    public ValueTask<DateTimeOffset?> GetTimeAsync(CancellationToken cancellationToken) => new(ServerTime);

    private Task StartAsync(CancellationToken cancellationToken)
    {
        Requests++;
        if (Requests > MaxRequests)
            Assert.Fail($"The process has sent more than {MaxRequests} requests.");

        return BeforeRequest(cancellationToken);
    }
}
