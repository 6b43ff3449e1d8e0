using System.Data;
using System.Data.Common;
using System.Net.Sockets;
using AspireElection.Stores;

namespace AspireElection.Fencing;

/// <summary>Recognizes the error of a transaction that the server has ended because it was idle.</summary>
/// <param name="connection">The transaction's connection.</param>
/// <param name="limit">The idle timeout, which may be infinite.</param>
/// <param name="clock">Measures the transaction's age.</param>
internal sealed class IdleTimeoutWatch(DbConnection connection, TimeSpan limit, TimeProvider clock)
{
    public const string PostgresIdleTimeout = "25P03";

    private readonly long _startedAt = clock.GetTimestamp();

    /// <summary>Returns an error that names the option, or null. Call it before the connection is closed.</summary>
    public DbException? Explain(Exception failure)
    {
        var cause = ListCauses(failure).FirstOrDefault(each => each is DbException or IOException or SocketException);
        if (cause is null or IdleTimeoutException || limit == Timeout.InfiniteTimeSpan)
            return null;

        // MySQL and MariaDB only close the connection, and the message of PostgreSQL may not arrive either.
        var state = (cause as DbException)?.SqlState;
        var isCertain = state == PostgresIdleTimeout;
        var isPossible = connection.State != ConnectionState.Open && clock.GetElapsedTime(_startedAt) >= limit &&
            state is null or "HY000";
        if (!isCertain && !isPossible)
            return null;

        return new IdleTimeoutException(
            $"The server has ended the fenced transaction, {(isCertain ? "" : "possibly ")}because it was idle for " +
            FormattableString.Invariant($"{limit.TotalSeconds} s. Move slow calls out of the transaction, or raise ") +
            $"{nameof(SqlFenceOptions)}.{nameof(SqlFenceOptions.IdleTimeout)} ({UntrustedText.Line(cause.Message)})",
            failure,
            cause as DbException);
    }

    private static IEnumerable<Exception> ListCauses(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
            yield return cause;
    }

    private sealed class IdleTimeoutException(string message, Exception inner, DbException? cause)
        : DbException(message, inner)
    {
        public override string? SqlState => cause?.SqlState;

        public override bool IsTransient => cause?.IsTransient == true;
    }
}
