using AspireElection.Conformance;
using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

/// <summary>Verifies that the suite passes on a distant server, with the longest poll period that it allows.</summary>
[Suite(TestSuite.Timing)]
public sealed class SlowRecordConformance : RecordStoreConformance
{
    private readonly MemoryRecordStore _records = new();

    protected override TimeSpan PollPeriod => TimeSpan.FromSeconds(1);

    protected override Func<Task>? Wipe => _records.WipeAsync;

    protected override Task<IRecordStore> CreateRecordStoreAsync() =>
        Task.FromResult<IRecordStore>(new DistantRecordStore(_records));

    private sealed class DistantRecordStore(IRecordStore server) : IRecordStore
    {
        private static readonly TimeSpan OneWayLatency = TimeSpan.FromMilliseconds(50);

        public ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken) =>
            SendAsync(() => server.ReadAsync(key, cancellationToken), cancellationToken);

        public ValueTask<string?> WriteAsync(
            string key, string value, string? expectedVersion, CancellationToken cancellationToken) =>
            SendAsync(() => server.WriteAsync(key, value, expectedVersion, cancellationToken), cancellationToken);

        private static async ValueTask<T> SendAsync<T>(Func<ValueTask<T>> request, CancellationToken cancellationToken)
        {
            await Task.Delay(OneWayLatency, cancellationToken);
            var response = await request();
            await Task.Delay(OneWayLatency, cancellationToken);
            return response;
        }
    }
}
