using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace AspireElection.Stores;

/// <summary>Writes a fence's events to the log of its term's candidate, because a fence has only the term.</summary>
internal static partial class FenceLog
{
    public const int EndedId = 136;
    public const int RefusedId = 137;

    private static readonly ConditionalWeakTable<Term, ILogger> Loggers = [];
    private static readonly ConditionalWeakTable<Term, string> Refusals = [];

    public static void Register(Term term, ILogger logger) => Loggers.AddOrUpdate(term, logger);

    public static void ReportEnded(Term term, string sessions)
    {
        if (Loggers.TryGetValue(term, out var logger))
            Ended(logger, term.Election, term.Token, sessions);
    }

    /// <summary>Logs once per term, because each of its transactions gets the same refusal.</summary>
    public static void ReportRefusal(Term term, string reason)
    {
        if (Loggers.TryGetValue(term, out var logger) && Refusals.TryAdd(term, reason))
            Refused(logger, term.Election, term.Token, reason);
    }

    [LoggerMessage(EndedId, LogLevel.Warning,
        "Election '{Election}': term {Term} ended an older term's fenced transaction that was still open, so the "
        + "server rolls it back (PostgreSQL process IDs: {Sessions})")]
    private static partial void Ended(ILogger logger, string election, long term, string sessions);

    [LoggerMessage(RefusedId, LogLevel.Warning,
        "Election '{Election}': term {Term} may not end an older term's fenced transaction, and waits for its lock: "
        + "{Reason}. Use the same role on every replica, or grant it pg_signal_backend")]
    private static partial void Refused(ILogger logger, string election, long term, string reason);
}
