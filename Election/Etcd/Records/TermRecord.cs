using System.Text.Json.Nodes;

namespace AspireElection.Stores.Etcd;

/// <summary>The last term of an election, kept without a lease: it outlives its holder's key.</summary>
/// <param name="Token">Its fencing token.</param>
/// <param name="Holder">Whose it is.</param>
/// <param name="Address">The holder's URL, or null.</param>
/// <param name="Since">When it began, by the server's time.</param>
/// <param name="Key">The holder's key in the line.</param>
/// <param name="Created">The revision in which that key was created.</param>
/// <param name="Lease">Which lease holds that key.</param>
/// <param name="Seconds">For how long a silent holder keeps it.</param>
/// <param name="First">The first token since the data began; an older one is of a life of the store that was lost.</param>
/// <param name="Released">Whether it was given back.</param>
internal sealed record TermRecord(
    long Token,
    CandidateId Holder,
    string? Address,
    DateTimeOffset Since,
    string Key,
    long Created,
    long Lease,
    long Seconds,
    long First,
    bool Released)
{
    /// <summary>Null where there is none, or something else.</summary>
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

    /// <summary>The same text for the same term: the server compares it.</summary>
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
        ["first"] = First,
        ["released"] = Released,
    }.ToJsonString();
}
