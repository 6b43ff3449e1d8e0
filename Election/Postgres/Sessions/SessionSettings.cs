using System.Globalization;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>What a session sets for itself, whatever the server, the user's role or string say.</summary>
internal static class SessionSettings
{
    /// <summary>How <c>pg_stat_activity</c> names these sessions, before priority and node.</summary>
    public const string Name = "AspireElection";

    // Not every server has each of them.
    private const string Text = """
        SELECT set_config(name, value, false) FROM unnest($1::text[], $2::text[]) AS v (name, value)
        WHERE current_setting(name, true) IS NOT NULL AND (name <> 'client_connection_check_interval' OR version() ~* 'linux')
        """;

    /// <summary>When the session begins. While it holds a seat it bears silence for a lease (<see cref="TakeStatement"/>).</summary>
    public static NpgsqlBatchCommand Of(Candidacy first) => Set(
        ("application_name", string.Create(CultureInfo.InvariantCulture, $"{Name} {first.Priority} {first.Id.NodeId}")),
        ("idle_session_timeout", "0"),
        // Nothing that it runs may wait: while it does, no seat of the session is renewed.
        ("lock_timeout", Sql.Milliseconds(TimeSpan.FromMilliseconds(Math.Clamp(first.LeaseDuration.TotalMilliseconds / 8, 10, 250)))),
        ("statement_timeout", "0"),
        ("transaction_timeout", "0"),
        // The server notices that a client is gone whose statement waits.
        ("client_connection_check_interval", "1000"),
        // Planned once, when it begins, and so that the plan still serves when the tables have grown.
        ("plan_cache_mode", "force_generic_plan"),
        ("enable_seqscan", "off"),
        ("enable_bitmapscan", "off"),
        ("enable_memoize", "off"),
        ("enable_material", "off"),
        ("jit", "off"),
        ("default_transaction_isolation", "read committed"),
        // No commit of this session may wait for a standby, not even the one with which the backend drops its temporary
        // tables before it releases its locks.
        ("synchronous_commit", "local"));

    /// <summary>The system must not end the session sooner than the lease does: its leaders still trust in it.</summary>
    public static NpgsqlBatchCommand BearingSilence(TimeSpan lease) => Set(
        ("tcp_keepalives_idle", $"{Sql.Seconds(lease)}"),
        ("tcp_keepalives_interval", $"{Sql.Seconds(lease)}"),
        ("tcp_user_timeout", Sql.Milliseconds(lease + TimeSpan.FromSeconds(1))));

    private static NpgsqlBatchCommand Set(params (string Name, string Value)[] all) => Sql.Of(Text, all.Column(s => s.Name), all.Column(s => s.Value));
}
