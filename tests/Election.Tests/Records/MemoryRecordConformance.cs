using AspireElection.Conformance;
using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

public sealed class MemoryRecordConformance : RecordStoreConformance
{
    private readonly MemoryRecordStore _records = new();

    protected override Func<Task>? Wipe => _records.WipeAsync;

    protected override Task<IRecordStore> CreateRecordStoreAsync() => Task.FromResult<IRecordStore>(_records);
}
