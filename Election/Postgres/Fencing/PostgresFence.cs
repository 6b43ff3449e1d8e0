using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Fencing;

/// <summary>Begins the fenced transactions of one term on an open connection, which the caller owns.</summary>
internal sealed class PostgresFence(NpgsqlConnection connection, Term term, TimeSpan leaseDuration)
{
    /// <summary>Locks the fence, and affects no row if the term is stale. Takes <see cref="Sql.ForTerm"/>.</summary>
    public const string Acquire = """
        INSERT INTO election_fence AS f (election, token, node_id, incarnation) VALUES ($1, $2, $3, $4)
        ON CONFLICT (election) DO UPDATE
            SET token = excluded.token, node_id = excluded.node_id, incarnation = excluded.incarnation
            WHERE f.token < excluded.token
            OR (f.token, f.node_id, f.incarnation) = (excluded.token, excluded.node_id, excluded.incarnation)
        """;

    public const string Table = SqlFenceOptions.DefaultTable;

    private bool _mayAnnounce;

    /// <summary>
    /// Returns options that make the server cancel the statement of a disconnected client, and abort the transaction of
    /// an unresponsive one.
    /// </summary>
    /// <param name="leaseDuration">How long the transaction may be idle.</param>
    /// <param name="more">Further expressions to evaluate, separated by commas.</param>
    public static SqlFenceOptions CreateOptions(TimeSpan leaseDuration, string? more = null) => new()
    {
        IdleTimeout = TimeSpan.FromTicks(Math.Clamp(leaseDuration.Ticks, 1, TimeSpan.TicksPerDay)),
        Settings = $"SELECT {ListSettings(leaseDuration, more)}",
        Target = "postgres",
    };

    /// <summary>Begins a transaction and locks the fence, after waiting for older terms.</summary>
    /// <param name="more">Further expressions to evaluate before that, separated by commas.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<NpgsqlTransaction> BeginAsync(string more, CancellationToken cancellationToken)
    {
        var fence = new FenceTable(connection, CreateOptions(leaseDuration, more));
        var sequence = new FenceSequence(fence, term) { TriesShortcut = false };
        var transaction = await sequence.BeginAsync(cancellationToken);
        _mayAnnounce = sequence.IsAnnounced;
        return (NpgsqlTransaction)transaction;
    }

    /// <summary>
    /// Creates the statement that precedes <see cref="Acquire"/>. A caller may send both with its own statements once a
    /// transaction of <see cref="BeginAsync"/> has committed.
    /// </summary>
    /// <param name="more">Further expressions to evaluate, separated by commas.</param>
    public NpgsqlBatchCommand CreateSettings(string? more = null) => _mayAnnounce
        ? Sql.Command(
            $"{PostgresFenceHolders.Announce}, {ListSettings(leaseDuration, more)}", term.Election, term.Token, Table)
        : Sql.Command($"SELECT {ListSettings(leaseDuration, more)}");

    /// <summary>Commits a transaction that only locks the fence, which is a write even if the term is stale.</summary>
    public Task TouchAsync(CancellationToken cancellationToken) =>
        connection.RunAsync([CreateSettings(), Sql.ForTerm(term, Acquire)], cancellationToken);

    private static string ListSettings(TimeSpan leaseDuration, string? more) => $"""
        set_config('idle_in_transaction_session_timeout', '{Sql.Milliseconds(leaseDuration)}', true),
        set_config('lock_timeout', '{Sql.Milliseconds(PostgresFenceHolders.LockTimeoutFor(leaseDuration))}', true),
        CASE WHEN version() ~* 'linux' THEN set_config('client_connection_check_interval', '1000', true) END
        {(more is null ? "" : $", {more}")}
        """;
}
