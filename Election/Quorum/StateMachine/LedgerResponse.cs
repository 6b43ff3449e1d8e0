using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.StateMachine;

/// <summary>The outcome of a ledger read or write at one peer.</summary>
internal enum LedgerOutcome : byte
{
    Done,
    Stale,

    /// <summary>This peer is not the leader.</summary>
    Redirect,

    /// <summary>Leadership ended before the write was known to be committed, so it may or may not be applied.</summary>
    Unknown,
    Full,
    Refused,
}

/// <summary>A peer's response to a ledger read or write.</summary>
/// <param name="Outcome">The outcome of the request.</param>
/// <param name="Leader">For <see cref="LedgerOutcome.Redirect"/>, the leader's id, or null if it is unknown.</param>
/// <param name="Result">The serialized result of a read.</param>
/// <param name="Reason">For <see cref="LedgerOutcome.Refused"/>, why the leader refused the request.</param>
internal sealed record LedgerResponse(LedgerOutcome Outcome, string? Leader, byte[]? Result, Refusal Reason)
{
    public static LedgerResponse Done { get; } = new(LedgerOutcome.Done, null, null, Refusal.None);

    public static LedgerResponse Stale { get; } = new(LedgerOutcome.Stale, null, null, Refusal.None);

    public static LedgerResponse Unknown { get; } = new(LedgerOutcome.Unknown, null, null, Refusal.None);

    public static LedgerResponse Full { get; } = new(LedgerOutcome.Full, null, null, Refusal.None);

    public static LedgerResponse Redirect(string? leader) => new(LedgerOutcome.Redirect, leader, null, Refusal.None);

    public static LedgerResponse Read(byte[] result) => new(LedgerOutcome.Done, null, result, Refusal.None);

    public static LedgerResponse Refused(Refusal reason) =>
        reason == Refusal.NotLeader ? Redirect(null) : new(LedgerOutcome.Refused, null, null, reason);

    public static LedgerResponse? Parse(ReadOnlyMemory<byte> bytes) => Bytes.TryRead(bytes, r => new LedgerResponse(
        (LedgerOutcome)r.ReadByte(), r.ReadOptional(), r.ReadOptionalBlock(), (Refusal)r.ReadByte()));

    public byte[] ToBytes() => Bytes.Write(w =>
    {
        w.Write((byte)Outcome);
        w.WriteOptional(Leader);
        w.WriteOptionalBlock(Result);
        w.Write((byte)Reason);
    });
}
