using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.StateMachine;

/// <summary>One peer's local result for a ledger query, used for reads while there is no leader.</summary>
/// <param name="LastTerm">The term of the peer's last log entry.</param>
/// <param name="LastIndex">The index of the peer's last log entry.</param>
/// <param name="Eligible">The voters according to the peer's log.</param>
/// <param name="Result">
/// The query result; null if the peer does not know whether its last entries are committed.
/// </param>
internal sealed record LocalRead(long LastTerm, long LastIndex, IReadOnlyList<string> Eligible, byte[]? Result)
{
    /// <summary>The error message to use when <see cref="Resolve"/> cannot determine a result.</summary>
    public const string UndeterminedMessage =
        "quorum: there is no leader, and it is unknown whether the last write is committed; " +
        "retry after a leader is elected";

    /// <summary>
    /// Determines the result of a ledger read from the responses of a majority. As in an election, the most up-to-date
    /// log of a majority contains every committed entry. Returns the result of the peer with that log if it knows its
    /// whole log is committed; otherwise null, because only the next leader can decide.
    /// </summary>
    public static byte[]? Resolve(IReadOnlyDictionary<string, LocalRead> known)
    {
        // Raft logs with the same last entry are identical, so one peer that knows that entry to be committed is
        // enough.
        var mostUpToDate = known.Values.MaxBy(k => (k.LastTerm, k.LastIndex, k.Result is not null))!;
        return mostUpToDate.Eligible.Count(known.ContainsKey) > mostUpToDate.Eligible.Count / 2
            ? mostUpToDate.Result
            : null;
    }

    public static LocalRead? Parse(ReadOnlyMemory<byte> bytes) => Bytes.TryRead(bytes, r => new LocalRead(
        r.ReadInt64(), r.ReadInt64(), r.ReadList(r.ReadString), r.ReadOptionalBlock()));

    public byte[] ToBytes() => Bytes.Write(w =>
    {
        w.Write(LastTerm);
        w.Write(LastIndex);
        w.WriteList(Eligible, w.Write);
        w.WriteOptionalBlock(Result);
    });
}
