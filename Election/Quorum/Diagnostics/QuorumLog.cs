using Microsoft.Extensions.Logging;

namespace AspireElection.Stores.Quorum;

/// <summary>The log messages of a quorum peer.</summary>
internal static partial class QuorumLog
{
    [LoggerMessage(
        41, LogLevel.Warning, "Election '{Election}' has no majority: {Reachable} of {Eligible} peers reachable")]
    public static partial void NoMajority(ILogger logger, string election, int reachable, int eligible);

    [LoggerMessage(
        42, LogLevel.Information, "Election '{Election}' has a majority again", EventName = "MajorityIsBack")]
    public static partial void MajorityRestored(ILogger logger, string election);

    [LoggerMessage(
        43,
        LogLevel.Warning,
        "Election '{Election}': the log {Path} ended in an incomplete write; truncated {Bytes} unacknowledged bytes",
        EventName = "CutOff")]
    public static partial void LogTruncated(ILogger logger, string election, string path, long bytes);

    [LoggerMessage(
        44, LogLevel.Error, "Election '{Election}': the Raft loop of this peer failed and will restart: {Trouble}")]
    public static partial void Failed(ILogger logger, string election, string trouble);

    [LoggerMessage(45, LogLevel.Warning, "Refused a connection from {Stranger}: {Why} ({Count} refused in total)")]
    public static partial void Refused(ILogger logger, string stranger, string why, long count);

    [LoggerMessage(46, LogLevel.Warning, "Peer {Peer} refused the connection from this peer: {Why}")]
    public static partial void RefusedBy(ILogger logger, string peer, string why);

    [LoggerMessage(
        47,
        LogLevel.Error,
        "The connection to peer {Peer} closed unexpectedly; reconnecting: {Kind}: {Trouble}",
        EventName = "LineFailed")]
    public static partial void ConnectionFailed(ILogger logger, string peer, string kind, string trouble);

    [LoggerMessage(
        48,
        LogLevel.Warning,
        "The data folder {Folder} is inside the temporary directory, so votes are lost when that is cleaned; " +
        "choose a persistent data folder")]
    public static partial void Temporary(ILogger logger, string folder);

    [LoggerMessage(
        49,
        LogLevel.Warning,
        "This host has no /quorum endpoint, so the other peers cannot connect to it; " +
        "call app.MapElectionQuorum() in an ASP.NET Core application")]
    public static partial void NoEndpoint(ILogger logger);
}
