using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Stores the members of every election in the table <c>node_records</c>.</summary>
internal sealed class PostgresMembership(PooledStatements pool, PiggybackedHeartbeats piggybacked) : IMembership
{
    /// <summary>The status that the members report, as one row per member.</summary>
    private const string ReportedMembers = """
        unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::bigint[], $6::int[], $7::text[])
            AS b (election, id, instance_id, status, term, priority, address)
        """;

    /// <summary>
    /// The member status to record. A leader that was frozen may report itself as the leader after it was replaced, so
    /// it is recorded as a follower if a newer term exists.
    /// </summary>
    private const string Status = """
        CASE WHEN b.status = 'leader' AND EXISTS (
            SELECT FROM election_terms t WHERE t.election = b.election AND t.token > b.term)
            THEN 'follower' ELSE b.status END
        """;

    private const string UpsertHeartbeats = $"""
        INSERT INTO node_records AS n
            (election, id, instance_id, status, last_heartbeat, term, priority, address, created_at, updated_at)
        SELECT election, id, instance_id, {Status}, statement_timestamp(), term, priority, address,
            statement_timestamp(), statement_timestamp()
        FROM {ReportedMembers} ORDER BY election, id, instance_id
        ON CONFLICT (election, id, instance_id) DO UPDATE SET
            status = excluded.status, last_heartbeat = excluded.last_heartbeat, term = excluded.term,
            priority = excluded.priority, address = excluded.address, updated_at = excluded.updated_at
        """;

    /// <summary>
    /// Records the heartbeat of a member that is already listed. It skips a row that another session has locked.
    /// </summary>
    private const string UpdateHeartbeat = $"""
        WITH mine AS (SELECT b.* FROM {ReportedMembers} JOIN node_records n USING (election, id, instance_id)
            FOR UPDATE OF n SKIP LOCKED)
        UPDATE node_records n SET status = {Status}, last_heartbeat = statement_timestamp(), term = b.term,
            priority = b.priority, address = b.address, updated_at = statement_timestamp()
        FROM mine b WHERE (n.election, n.id, n.instance_id) = (b.election, b.id, b.instance_id)
            AND {Sql.AsynchronousCommit} IS NOT NULL
        """;

    /// <summary>
    /// Marks the predecessors of a leader as followers, because a dead, frozen or partitioned node cannot update its
    /// own row. It skips rows that another session has locked.
    /// </summary>
    private const string DemotePredecessors = $"""
        WITH past AS (
            SELECT n.election, n.id, n.instance_id FROM {ReportedMembers} JOIN node_records n USING (election)
            WHERE b.status = 'leader' AND n.status = 'leader' AND n.term < b.term
                AND (n.id, n.instance_id) <> (b.id, b.instance_id) FOR UPDATE OF n SKIP LOCKED)
        UPDATE node_records n SET status = 'follower', updated_at = statement_timestamp()
        FROM past WHERE (n.election, n.id, n.instance_id) = (past.election, past.id, past.instance_id)
        """;

    private const string SelectMembers =
        "SELECT election, id, instance_id, status, priority, address, term, created_at, " +
        "last_heartbeat FROM node_records WHERE election = ANY ($1)";

    private const string DeleteMember = "DELETE FROM node_records WHERE election = $1 AND id = $2 AND instance_id = $3";

    private const string DeleteStale = """
        DELETE FROM node_records n USING unnest($1::text[], $2::float8[]) AS a (election, seconds)
        WHERE n.election = a.election AND n.last_heartbeat < clock_timestamp() - make_interval(secs => a.seconds)
            RETURNING n.election
        """;

    private static readonly Dictionary<string, Role> Roles = Enum.GetValues<Role>().ToDictionary(StatusOf);

    private readonly SharedRequest<Member, Member> _heartbeats = new(pool, CreateHeartbeatBatch, Read, m => m.Election);

    private readonly SharedRequest<(string Election, TimeSpan NodeTimeout), string> _removals = new(
        pool,
        all => [Sql.Command(DeleteStale, all.Column(a => a.Election), all.Column(a => a.NodeTimeout.TotalSeconds))],
        row => row.GetString(0),
        election => election);

    public async ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken) =>
        piggybacked.RecordHeartbeat(self)
        ?? (await _heartbeats.QueryAsync(self, cancellationToken))[self.Election].Ranked();

    public async ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken) =>
        (await pool.QueryAsync(() => [CreateListCommand([election])], Read, cancellationToken)).Ranked();

    public async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        piggybacked.Forget(election, id);
        await pool.RunAsync(() => [Sql.Command(DeleteMember, election, id.NodeId, id.Incarnation)], cancellationToken);
    }

    public async ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken) =>
        (await _removals.QueryAsync((election, nodeTimeout), cancellationToken))[election].Count();

    /// <summary>
    /// Creates the statements that are sent ahead of a wait for the lease: the member's heartbeat and the query for all
    /// members.
    /// </summary>
    public static NpgsqlBatchCommand[] CreateCommandsBeforeWait(Member self) =>
        [CreateMemberCommand(UpdateHeartbeat, [self]), CreateListCommand([self.Election])];

    public static Member Read(NpgsqlDataReader row) => new(
        row.GetString(0), new CandidateId(row.GetString(1), row.GetString(2)),
        Roles.GetValueOrDefault(row.GetString(3), Role.Stopped), row.GetInt32(4),
        row[5] as string, row.GetInt64(6), TimeOf(row, 7), TimeOf(row, 8));

    private static NpgsqlBatchCommand[] CreateHeartbeatBatch(IEnumerable<Member> all)
    {
        // A statement can update a row only once, so only the latest heartbeat of each member is kept.
        Member[] reported = [.. all.Reverse().DistinctBy(m => (m.Election, m.Id))];
        NpgsqlBatchCommand[] demote = reported.Any(m => m.Role == Role.Leader)
            ? [CreateMemberCommand(DemotePredecessors, reported)]
            : [];
        // Heartbeats are rewritten constantly, and must not make a new leader's commit wait for the disk twice.
        return
        [
            CreateMemberCommand(UpsertHeartbeats, reported),
            .. demote,
            CreateListCommand(reported.Select(m => m.Election)),
            new($"SELECT {Sql.AsynchronousCommit}"),
        ];
    }

    private static NpgsqlBatchCommand CreateMemberCommand(string text, Member[] all) => Sql.Command(
        text, all.Column(m => m.Election), all.Column(m => m.Id.NodeId), all.Column(m => m.Id.Incarnation),
        all.Column(m => StatusOf(m.Role)),
        all.Column(m => m.Term), all.Column(m => m.Priority), all.Column(m => m.Address));

    private static NpgsqlBatchCommand CreateListCommand(IEnumerable<string> elections) =>
        Sql.Command(SelectMembers, elections.Column(e => e));

    /// <summary>
    /// Reads a timestamp. Other clients may write to the table, and one value that .NET cannot represent must not fail
    /// the whole member list.
    /// </summary>
    private static DateTimeOffset TimeOf(NpgsqlDataReader reader, int column)
    {
        try
        {
            return reader.GetFieldValue<DateTimeOffset>(column);
        }
        catch (Exception exception)
            when (exception is InvalidCastException or OverflowException or ArgumentOutOfRangeException)
        {
            return default;
        }
    }

    private static string StatusOf(Role role) => role switch
    {
        Role.Leader => "leader",
        Role.Follower => "follower",
        Role.Candidate => "candidate",
        Role.Observer => "observer",
        _ => "stopped",
    };
}
