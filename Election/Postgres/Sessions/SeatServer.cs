namespace AspireElection.Stores.Postgres;

/// <summary>A PostgreSQL server, as seats need it.</summary>
internal sealed class SeatServer(
    ConnectionSettings settings, PostgresSchema schema, PooledStatements pool, PostgresObservation observation, StandingMembers members,
    PostgresErrors errors, TimeProvider clock) : ISeatServer
{
    // The locks by which others see that the session lives. Drawn anew each time: with an old key an old row would come alive.
    private const string ShowLife = """
        WITH drawn AS MATERIALIZED (SELECT floor(random() * 2147483647)::int AS presence, floor(random() * 9e18)::bigint AS holder)
        SELECT presence, holder, pg_advisory_lock($1, presence)::text, pg_advisory_lock(holder)::text FROM drawn
        """;

    // After a crash, or on a promoted standby, the unlogged table is empty: whoever comes first leaves a new mark.
    private const string LeaveMark = "INSERT INTO election_marker DEFAULT VALUES ON CONFLICT DO NOTHING";

    // On disk before it counts: after a crash the lease in the row bounds those of all terms that were lost.
    private const string LongerLease = """
        UPDATE election_terms SET lease_ms = $5 WHERE election = $1 AND token = $2 AND node_id = $3 AND incarnation = $4
        RETURNING CASE WHEN current_setting('synchronous_commit') = 'off' THEN set_config('synchronous_commit', 'local', true) END
        """;

    public async Task<ISeatSession> OpenAsync(Candidacy first, CancellationToken cancellationToken)
    {
        var lease = first.LeaseDuration;
        var connection = await settings.OpenAsync(lease, lease, cancellationToken);
        try
        {
            var backend = await new ServerCheck(settings, errors).FitBackendAsync(connection, cancellationToken);
            var tables = await schema.EnsureAsync(connection, cancellationToken);
            await connection.RunAsync([SessionSettings.Of(first), SessionSettings.BearingSilence(lease)], cancellationToken);
            // Then nobody is let ahead, and a better candidate is given the seat by the leader, in order.
            if (!tables.HasRegister)
                await connection.RunAsync([new($"CREATE TEMPORARY TABLE {PostgresSchema.Register}")], cancellationToken);
            var life = await connection.QueryAsync(
                [WaiterRegister.Sweep(), new(LeaveMark), Sql.Of(ShowLife, WaiterRegister.Class)], row => (Presence: row.GetInt32(0), Holder: row.GetInt64(1)), cancellationToken);
            var keys = new SeatKey(tables.Schema ?? throw errors.Unfit("the table election_terms is gone; it is created again"));
            var session = new SeatSession(connection, schema, pool, backend, life[0].Presence, life[0].Holder, lease)
            {
                Take = new TakeStatement(connection, keys, await ServerCheck.StartOfAsync(connection, cancellationToken), lease),
                GiveBack = new GiveBackStatement(connection, keys),
                Wait = new WaitStatement(connection, members, observation, clock),
            };
            using (cancellationToken.Register(session.Abort))
                await session.RehearseAsync(first);
            return session;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public void Listen(Action<string> free) => observation.Listen(free);

    public Task LongerLeaseAsync(Term term, TimeSpan lease, CancellationToken cancellationToken) => pool.RunAsync(
        () => [Sql.Under(term, LongerLease, (long)lease.TotalMilliseconds), Sql.Of(ListeningSession.Tell, (object)new[] { term.Election })], cancellationToken);
}
