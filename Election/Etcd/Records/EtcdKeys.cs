using System.Globalization;
using System.Text;
using Google.Protobuf;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Builds key names. An election's queue uses the same keys as <c>etcdctl elect</c>. Everything else is stored under
/// <c>election:</c>, which is not a valid election name.
/// </summary>
internal static class EtcdKeys
{
    /// <summary>
    /// The common prefix of all elections' term records, so that one watch per process covers them all.
    /// </summary>
    public const string Terms = "election:term/";

    public static string Term(string election) => Terms + election;

    public static string Queue(string election) => election + "/";

    public static string QueueEntry(string election, long leaseId) =>
        Queue(election) + leaseId.ToString("x", CultureInfo.InvariantCulture);

    public static string Fence(string election) => Data(election) + "fence";

    public static string Members(string election) => Data(election) + "members/";

    public static string Member(string election, CandidateId id) => Members(election) + id;

    public static string Ledger(string election) => Data(election) + "ledger/";

    public static string Log(string election, string log) => Data(election) + "log/" + log;

    /// <summary>Returns the end of the range of all keys with the prefix.</summary>
    public static ByteString EndOf(string prefix)
    {
        // Incrementing the prefix's last byte cannot overflow, because UTF-8 never contains 0xff.
        var end = Encoding.UTF8.GetBytes(prefix);
        end[^1]++;
        return ByteString.CopyFrom(end);
    }

    private static string Data(string election) => $"election:data/{election}/";
}
