namespace AspireElection.Stores.Quorum;

/// <summary>What goes over a connection, by its first byte.</summary>
internal enum MessageKind : byte
{
    Protocol = 1,
    Ask,
    Answer,
}
