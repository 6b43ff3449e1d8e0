using System.Data.Common;
using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Fencing;

/// <summary>
/// Lets a term end the fenced PostgreSQL transactions of older terms. If a leader vanishes while its transaction reads
/// or copies, the server does not consider it idle, and keeps its locks until TCP gives up. A shorter TCP timeout would
/// also end a healthy reader that pauses.
/// </summary>
/// <remarks>
/// A fenced transaction announces its term with two shared advisory locks, one for each half of the fencing token.
/// Other sessions can read them before the commit, they block no session, and they end with the transaction.
/// </remarks>
/// <param name="connection">A connection that is in a transaction, which an error must not abort.</param>
/// <param name="table">The quoted name of the fence table.</param>
/// <param name="term">The term that is about to lock the fence.</param>
/// <param name="clock">Measures the wait for older terms.</param>
internal sealed class PostgresFenceHolders(DbConnection connection, string table, Term term, TimeProvider clock)
{
    /// <summary>Announces the current transaction's term. Takes the election, the token and the table.</summary>
    public const string Announce = $"""
        SELECT pg_try_advisory_xact_lock_shared({HighKey}, ($2 >> 32)::int),
            pg_try_advisory_xact_lock_shared({LowKey}, $2::bit(32)::int)
        """;

    // The first transaction creates the table, which other sessions cannot see until it commits.
    private const string Fence = "coalesce(to_regclass($3)::oid::text, concat(current_schema(), $3)) || ' ' || $1";
    private const string HighKey = $"hashtext('AspireElection high ' || {Fence})";
    private const string LowKey = $"hashtext('AspireElection low ' || {Fence})";

    private const string OlderSessions = $"""
        SELECT pid FROM pg_locks
        WHERE locktype = 'advisory' AND objsubid = 2 AND pid <> pg_backend_pid()
            AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        GROUP BY pid
        HAVING (max(objid::bigint) FILTER (WHERE classid = {HighKey}::oid) << 32)
            + max(objid::bigint) FILTER (WHERE classid = {LowKey}::oid) < $2
        """;

    // The server pauses, not the client, so that the waiting transaction never counts as idle.
    private const string PauseForOlder = $"SELECT pg_sleep(0.1) IS NOT NULL WHERE EXISTS ({OlderSessions})";

    private const string TerminateOlder =
        $"SELECT string_agg(pid::text, ', ') FILTER (WHERE pg_terminate_backend(pid)) FROM ({OlderSessions}) older";

    /// <summary>The SQLSTATE codes of a missing permission, function and feature.</summary>
    private static readonly string?[] Refusals = ["42501", "42883", "0A000"];

    /// <summary>A long idle timeout must not hold up a successor.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>A term's attempts share one wait, so that a job with a short time limit reaches its end too.</summary>
    private static readonly ConditionalWeakTable<Term, StrongBox<long>> WaitEnds = [];

    /// <summary>The connection's transaction, unless it is an ambient one.</summary>
    public DbTransaction? Transaction { get; init; }

    /// <summary>Whether the transaction has yet to create the table.</summary>
    public bool IsTableMissing { get; init; }

    /// <summary>Whether the server lacks a function or feature, or the role may not use it.</summary>
    public static bool IsRefusal(DbException exception) => Refusals.Contains(exception.SqlState);

    /// <summary>Returns a time in which the server ends a predecessor's transaction that is merely idle.</summary>
    public static TimeSpan LockTimeoutFor(TimeSpan idleTimeout) => (idleTimeout * 2) + TimeSpan.FromSeconds(1);

    /// <summary>
    /// Announces the term, waits for the transactions of older terms, and ends those that outlast the wait.
    /// </summary>
    /// <returns>False if the server refuses <see cref="Announce"/>.</returns>
    public async Task<bool> DisplaceOlderAsync(TimeSpan idleTimeout, CancellationToken cancellationToken)
    {
        // Once the term has committed, the fence rejects older terms, which saves reading all of the server's locks.
        var condition = IsTableMissing ? "false" : $"EXISTS (SELECT FROM {table} WHERE election = $1 AND token >= $2)";
        var hasCommitted = false;
        var isAnnounced = await TryAsync(AnnounceAsync, cancellationToken);
        if (isAnnounced && !hasCommitted)
            await TryAsync(() => WaitOrTerminateAsync(WaitFor(idleTimeout), cancellationToken), cancellationToken);

        return isAnnounced;

        async Task AnnounceAsync() =>
            hasCommitted = await QueryAsync($"SELECT {condition}, * FROM ({Announce}) a", cancellationToken) is true;
    }

    private static TimeSpan WaitFor(TimeSpan idleTimeout)
    {
        if (idleTimeout == Timeout.InfiniteTimeSpan)
            return MaxWait;

        var lockTimeout = LockTimeoutFor(idleTimeout);
        return lockTimeout < MaxWait ? lockTimeout : MaxWait;
    }

    private async Task WaitOrTerminateAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        while (await QueryAsync(PauseForOlder, cancellationToken) is not null)
        {
            var waitEnd = WaitEnds.GetValue(term, _ => new(clock.After(wait)));
            if (clock.GetTimestamp() >= waitEnd.Value)
            {
                await TerminateOlderAsync(cancellationToken);
                return;
            }
        }
    }

    private async Task TerminateOlderAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (await QueryAsync(TerminateOlder, cancellationToken) is string sessions)
                FenceLog.ReportEnded(term, sessions);
        }
        catch (DbException refused) when (IsRefusal(refused))
        {
            FenceLog.ReportRefusal(term, UntrustedText.Line(refused.Message));
            throw;
        }
    }

    /// <summary>Returns false if the server refuses. The lock on the fence's row still separates the terms.</summary>
    private async Task<bool> TryAsync(Func<Task> statements, CancellationToken cancellationToken)
    {
        var isAccepted = true;
        await ExecuteAsync("SAVEPOINT election_holders", [], cancellationToken);
        try
        {
            await statements();
        }
        catch (DbException refused) when (IsRefusal(refused))
        {
            isAccepted = false;
            await ExecuteAsync("ROLLBACK TO election_holders", [], cancellationToken);
        }

        await ExecuteAsync("RELEASE election_holders", [], cancellationToken);
        return isAccepted;
    }

    private Task<object?> QueryAsync(string sql, CancellationToken cancellationToken) =>
        ExecuteAsync(sql, [term.Election, term.Token, table], cancellationToken);

    private async Task<object?> ExecuteAsync(string sql, object[] values, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.Transaction = Transaction;
        command.CommandText = sql;
        foreach (var value in values)
        {
            var parameter = command.CreateParameter();
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return await command.ExecuteScalarAsync(cancellationToken);
    }
}
