using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.StateMachine;

/// <summary>A ledger read: all values with a key prefix, or one ledger log.</summary>
/// <param name="IsLog">Whether <paramref name="Name"/> names a log.</param>
/// <param name="Name">The key prefix or the log name.</param>
internal sealed record LedgerQuery(bool IsLog, string Name)
{
    public static LedgerQuery Read(BinaryReader reader) => new(reader.ReadBoolean(), reader.ReadString());

    public void Write(BinaryWriter writer)
    {
        writer.Write(IsLog);
        writer.Write(Name);
    }

    /// <summary>Runs the query and returns the serialized result.</summary>
    public byte[] Execute(ElectionState state) => Bytes.Write(w =>
    {
        if (IsLog)
        {
            w.WriteList(state.Log(Name), w.Write);
            return;
        }

        w.WriteList(state.Values(Name), v =>
        {
            w.Write(v.Key);
            w.Write(v.Value);
        });
    });

    public static IReadOnlyDictionary<string, string>? ParseValues(byte[] result) => Bytes.TryRead(
        result,
        r =>
            r.ReadList(() => (Key: r.ReadString(), Value: r.ReadString()))
                .ToDictionary(v => v.Key, v => v.Value, StringComparer.Ordinal));

    public static IReadOnlyList<string>? ParseLog(byte[] result) =>
        Bytes.TryRead(result, r => r.ReadList(r.ReadString));
}
