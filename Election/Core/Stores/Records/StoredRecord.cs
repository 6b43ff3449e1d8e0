namespace AspireElection.Stores.Records;

/// <summary>A record that was read from an <see cref="IRecordStore"/>.</summary>
/// <param name="Value">The value, exactly as it was written.</param>
/// <param name="Version">The opaque version that the write returned, such as an ETag.</param>
public sealed record StoredRecord(string Value, string Version);
