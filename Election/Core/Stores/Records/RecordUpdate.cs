namespace AspireElection.Stores.Records;

/// <summary>One conditional write of <see cref="IRecordStore.WriteManyAsync"/>.</summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Value">The new value.</param>
/// <param name="ExpectedVersion">The version that the record must have.</param>
public sealed record RecordUpdate(string Key, string Value, string ExpectedVersion);
