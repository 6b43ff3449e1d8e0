using System.Text.Json.Nodes;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// The last term of an election. It is stored without an etcd lease, so it outlives its holder's key.
/// </summary>
/// <param name="Token">The fencing token.</param>
/// <param name="Holder">The candidate that holds the term.</param>
/// <param name="Address">The holder's URL, or null.</param>
/// <param name="Since">When the term started, by the server's clock.</param>
/// <param name="Key">The holder's key in the queue.</param>
/// <param name="Created">The revision at which the holder's key was created.</param>
/// <param name="Lease">The ID of the etcd lease that the holder's key is attached to.</param>
/// <param name="Seconds">The TTL of the holder's etcd lease.</param>
/// <param name="FirstToken">
/// The first fencing token in the store's current data. An older token dates from before the store lost its data.
/// </param>
/// <param name="Released">Whether the term was released.</param>
internal sealed record TermRecord(
    long Token,
    CandidateId Holder,
    string? Address,
    DateTimeOffset Since,
    string Key,
    long Created,
    long Lease,
    long Seconds,
    long FirstToken,
    bool Released)
{
    /// <summary>Parses a stored term. Returns null if the text is missing or is not a term record.</summary>
    public static TermRecord? Parse(string? text) => KeyValue.Read(text, term => new TermRecord(
        term.Number("token"),
        new CandidateId(term.Text("node"), term.Text("incarnation")),
        (string?)term["address"],
        DateTimeOffset.FromUnixTimeMilliseconds(term.Number("since")),
        term.Text("key"),
        term.Number("created"),
        term.Number("lease"),
        term.Number("seconds"),
        term.Number("first"),
        (bool?)term["released"] == true));

    /// <summary>Serializes the term. The output must be deterministic, because transactions compare it.</summary>
    public override string ToString() => new JsonObject
    {
        ["token"] = Token,
        ["node"] = Holder.NodeId,
        ["incarnation"] = Holder.Incarnation,
        ["address"] = Address,
        ["since"] = Since.ToUnixTimeMilliseconds(),
        ["key"] = Key,
        ["created"] = Created,
        ["lease"] = Lease,
        ["seconds"] = Seconds,
        ["first"] = FirstToken,
        ["released"] = Released,
    }.ToJsonString();
}
