namespace AspireElection.Stores.Postgres;

/// <summary>Implements the lease operations on a real PostgreSQL server.</summary>
internal sealed class LeaseServer(
    StoreConnections connections,
    PoolerCheck pooler,
    PostgresSchema schema,
    PooledStatements pool,
    PostgresObservation observation,
    PiggybackedHeartbeats piggybacked,
    PostgresErrors errors,
    TimeProvider clock) : ILeaseServer
{
    // Two advisory locks (presence and holder) show other nodes that the session is alive. Their keys are new each
    // time, because a reused key would make a dead session's row valid again. A pooled backend that already has a
    // presence lock belongs to another node.
    private const string Claim = """
        WITH drawn AS MATERIALIZED (
            SELECT floor(random() * 2147483647)::int AS presence, floor(random() * 9e18)::bigint AS holder)
        SELECT presence, holder, pg_advisory_lock($1, presence)::text, pg_advisory_lock(holder)::text FROM drawn
        WHERE CASE WHEN $3 THEN pg_backend_pid() = $2 AND NOT EXISTS (
            SELECT FROM pg_locks WHERE pid = $2 AND locktype = 'advisory' AND objsubid = 2 AND classid = $1::oid)
                ELSE true END
        """;

    // After a crash, or on a promoted standby, the unlogged election_marker table is empty, and the first session
    // inserts a new row.
    private const string InsertMarker = "INSERT INTO election_marker DEFAULT VALUES ON CONFLICT DO NOTHING";

    // Some servers keep unlogged tables through a crash, but its recovery also resets the statistics. Before version
    // 15, reading them waits for another process.
    private const string DeleteSurvivingMarker = """
        DELETE FROM election_marker WHERE CASE WHEN current_setting('server_version_num')::int >= 150000 THEN
            pg_stat_get_bgwriter_stat_reset_time() BETWEEN greatest(made, pg_postmaster_start_time()) AND now() END
        """;

    // A longer lease duration is flushed to disk before it takes effect, because after a crash the duration in the
    // lease row is the upper bound for all terms that were lost.
    private const string UpdateLeaseDuration = """
        UPDATE election_terms SET lease_ms = $5 WHERE election = $1 AND token = $2 AND node_id = $3 AND incarnation = $4
        RETURNING CASE WHEN current_setting('synchronous_commit') = 'off'
            THEN set_config('synchronous_commit', 'local', true) END
        """;

    private readonly SharedRequest<Term, string> _vacating =
        new(pool, terms => [VacateStatement.Create(terms)], row => row.GetString(0), election => election);

    public async Task<ILeaseSession> OpenAsync(Candidacy first, CancellationToken cancellationToken)
    {
        var leaseDuration = first.LeaseDuration;
        var session = await connections.OpenSessionAsync(leaseDuration, leaseDuration, cancellationToken);
        try
        {
            return await session.QueryAsync(
                () => PrepareAsync(session, first, cancellationToken), expected: leaseDuration / 2);
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
    }

    public void Listen(Action<string> onReleased) => observation.Listen(onReleased);

    public Task VacateAsync(Term term, CancellationToken cancellationToken) =>
        _vacating.QueryAsync(term, cancellationToken).AsTask();

    public Task ExtendLeaseDurationAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        pool.RunAsync(
            () =>
                [
                    Sql.ForTerm(term, UpdateLeaseDuration, (long)leaseDuration.TotalMilliseconds),
                    Sql.Command(ListeningSession.NotifyChanged, (object)new[] { term.Election }),
                ],
            cancellationToken);

    private async Task<LeaseSession> PrepareAsync(
        DedicatedSession dedicated, Candidacy first, CancellationToken cancellationToken)
    {
        var (connection, leaseDuration) = (dedicated.Connection, first.LeaseDuration);
        ServerCheck.ThrowIfTooOld(connection, errors);
        var backend =
            await pooler.FindExclusiveBackendAsync(connection, cancellationToken) ?? throw pooler.CreateException();
        var claim = Sql.Command(Claim, WaiterRegistry.LockClass, backend, backend != connection.ProcessID);
        if (await connection.QueryAsync([claim], row => (row.GetInt32(0), row.GetInt64(1)), cancellationToken)
            is not [var (presence, holder)])
            throw pooler.CreateException();
        await TableLocation.ApplyAsync(connection, connections, cancellationToken);
        var tables = await schema.EnsureAsync(connection, cancellationToken);
        await connection.RunAsync(
            [SessionSettings.CreateInitial(first), SessionSettings.CreateTcpTimeouts(leaseDuration)],
            cancellationToken);
        // Without the shared waiters table there is no queue, but a leader still hands over to a higher priority.
        if (!tables.HasWaitersTable)
            await connection.RunAsync(
                [new($"CREATE TEMPORARY TABLE {PostgresSchema.WaitersTable}")], cancellationToken);
        // A crash may undo these changes, so they do not wait for the disk.
        await connection.RunAsync(
            [
                WaiterRegistry.Sweep(), RenewalRecords.Sweep(), new(DeleteSurvivingMarker), new(InsertMarker),
                new($"SELECT {Sql.AsynchronousCommit}"),
            ],
            cancellationToken);
        var keys = new AdvisoryLockKeys(
            tables.Schema
            ?? throw errors.CreateException(
                "the table election_terms was dropped; it is re-created on the next attempt"));
        // A follower notices an unresponsive primary only when its statement that waits for the lease is overdue.
        var maxWait = connections.HasSeveralHosts && leaseDuration / 2 < WaitStatement.MaxDuration
            ? leaseDuration / 2
            : WaitStatement.MaxDuration;
        var session = new LeaseSession(dedicated, schema, pool, backend, presence, holder, leaseDuration)
        {
            Acquire = new AcquireStatement(
                connection,
                backend,
                keys,
                await ServerCheck.StartOfAsync(connection, cancellationToken),
                leaseDuration),
            Release = new ReleaseStatement(connection, backend, keys),
            Wait = new WaitStatement(connection, maxWait, piggybacked, observation, clock),
            WakeChannel = new WakeChannel(connection, backend, observation),
        };
        using (cancellationToken.Register(session.Abort))
            await session.WarmUpAsync(first);
        return session;
    }
}
