using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Stores.Quorum;

/// <summary>What a group needs of its peer; no member may block or throw.</summary>
internal interface IGroupHost
{
    void Send(string election, RaftMessage message);

    void CutOff(string election, string path, long bytes);

    void Failed(string election, string trouble);

    /// <summary>How many eligible peers were reached lately, this one included.</summary>
    void Majority(string election, int reachable, int eligible);
}
