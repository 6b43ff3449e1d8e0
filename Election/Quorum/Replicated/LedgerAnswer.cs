using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.Replicated;

/// <summary>The outcome of a ledger read or write at one peer.</summary>
internal enum LedgerOutcome : byte
{
    Done,
    Stale,

    /// <summary>This peer is not the leader.</summary>
    Elsewhere,

    /// <summary>Leadership ended before the write was known to be committed, so it may or may not be applied.</summary>
    Unknown,
    Full,
    Refused,
}

/// <summary>A peer's response to a ledger read or write.</summary>
/// <param name="Outcome">The outcome of the request.</param>
/// <param name="Leader">For <see cref="LedgerOutcome.Elsewhere"/>, the leader's id, or null if it is unknown.</param>
/// <param name="Result">The serialized result of a read.</param>
/// <param name="Why">For <see cref="LedgerOutcome.Refused"/>, the reason.</param>
internal sealed record LedgerAnswer(LedgerOutcome Outcome, string? Leader, byte[]? Result, Refusal Why)
{
    public static LedgerAnswer Done { get; } = new(LedgerOutcome.Done, null, null, Refusal.None);

    public static LedgerAnswer Stale { get; } = new(LedgerOutcome.Stale, null, null, Refusal.None);

    public static LedgerAnswer Unknown { get; } = new(LedgerOutcome.Unknown, null, null, Refusal.None);

    public static LedgerAnswer Full { get; } = new(LedgerOutcome.Full, null, null, Refusal.None);

    public static LedgerAnswer Elsewhere(string? leader) => new(LedgerOutcome.Elsewhere, leader, null, Refusal.None);

    public static LedgerAnswer Read(byte[] result) => new(LedgerOutcome.Done, null, result, Refusal.None);

    public static LedgerAnswer Refused(Refusal why) => why == Refusal.NotLeader ? Elsewhere(null) : new(LedgerOutcome.Refused, null, null, why);

    public static LedgerAnswer? Parse(ReadOnlyMemory<byte> bytes) => Bytes.TryRead(bytes, r => new LedgerAnswer(
        (LedgerOutcome)r.ReadByte(), r.ReadOptional(), r.ReadOptionalBlock(), (Refusal)r.ReadByte()));

    public byte[] ToBytes() => Bytes.Write(w =>
    {
        w.Write((byte)Outcome);
        w.WriteOptional(Leader);
        w.WriteOptionalBlock(Result);
        w.Write((byte)Why);
    });
}
