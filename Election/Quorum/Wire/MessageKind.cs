namespace AspireElection.Stores.Quorum;

/// <summary>What goes over a line, by its first byte.</summary>
internal enum MessageKind : byte
{
    Protocol = 1,
    Ask,
    Answer,
}
