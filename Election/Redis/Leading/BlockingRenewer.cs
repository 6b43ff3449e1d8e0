using System.Globalization;
using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Renews leases without the thread pool. It runs the ordinary script on one separate connection per server, which it
/// opens when it is first needed and closes when it has been idle for a while.
/// </summary>
internal sealed class BlockingRenewer(IConnectionMultiplexer client, RedisCalls calls, HeldTerms<HeldLease> held)
    : IDisposable
{
    /// <summary>This many commands fit into the socket's buffer, so that sending them does not block.</summary>
    private const int PipelineDepth = 32;

    private const int IdleLeaseDurations = 2;

    private readonly Lock _gate = new();
    private readonly Dictionary<EndPoint, BlockingConnection> _connections = [];
    private ITimer? _idleTimer;

    /// <inheritdoc cref="BlockingRenewal"/>
    public IEnumerable<Task<RenewAnswer>> Renew(IReadOnlyList<Term> terms, TimeSpan leaseDuration)
    {
        var servers = client.GetServers();
        var renewals = terms.Select(term => new Renewal(term)).ToList();
        lock (_gate)
        {
            foreach (var ofServer in renewals.GroupBy(renewal => FindPrimary(servers, renewal.Term)))
                RenewOn(ofServer.Key, [.. ofServer], leaseDuration);

            _idleTimer?.Dispose();
            _idleTimer = calls.Clock.CreateTimer(
                _ => CloseUnlessBusy(), null, leaseDuration * IdleLeaseDurations, Timeout.InfiniteTimeSpan);
        }

        return renewals.Select(renewal => renewal.Task);
    }

    public void Dispose() => CloseUnlessBusy();

    /// <summary>Returns the primary that the client last knew of, because asking it would need the pool.</summary>
    private EndPoint FindPrimary(IServer[] servers, Term term)
    {
        // A client that gets no pool thread may have dropped all its connections.
        var known = Array.Exists(servers, server => server.IsConnected)
            ? Array.FindAll(servers, server => server.IsConnected)
            : servers;
        var cluster = known.Select(server => server.ClusterConfiguration).FirstOrDefault(each => each is not null);
        if (cluster?.GetBySlot(KeysOf(term)[0])?.EndPoint is { } owner)
            return owner;

        var primaries = Array.FindAll(known, server => !server.IsReplica);
        if (primaries is [var primary])
            return primary.EndPoint;

        throw RedisErrors.Unavailable(
            client, $"has {primaries.Length} known primaries; list each server once, and only one primary");
    }

    private void RenewOn(EndPoint server, List<Renewal> renewals, TimeSpan leaseDuration)
    {
        try
        {
            var connection = GetConnection(server, leaseDuration);
            foreach (var pipeline in renewals.Chunk(PipelineDepth))
            {
                // Sending the script's text first ensures that the server knows its hash.
                var commands = pipeline.Select((renewal, i) => CreateCommand(renewal.Term, leaseDuration, i == 0));
                foreach (var (renewal, response) in pipeline.Zip(connection.Send([.. commands])))
                    Complete(renewal, response);
            }
        }
        catch (Exception exception)
        {
            var error = CreateError(exception.Message);
            renewals.ForEach(renewal => renewal.TrySetException(error));
        }

        // A late response would be taken for that of the next renewal, and the address may now name another server.
        if (renewals.Exists(renewal => renewal.Task.IsFaulted) && _connections.Remove(server, out var failed))
            failed.Dispose();
    }

    private BlockingConnection GetConnection(EndPoint server, TimeSpan leaseDuration)
    {
        if (_connections.TryGetValue(server, out var open))
            return open;

        // The first attempt starts when half of the trust window has passed, and must leave time for a second one.
        var timeout = RequestTimeout.ForLease(leaseDuration / 2);
        var opened = BlockingConnection.Open(server, client.CopyOptions(), client.GetDatabase().Database, timeout);
        _connections.Add(server, opened);
        return opened;
    }

    private byte[] CreateCommand(Term term, TimeSpan leaseDuration, bool includesScript)
    {
        // All commands of a pipeline must name the same script, so this one omits the optional pruning of the queue.
        var script = RedisScript.Renew;
        string[] call = includesScript ? ["EVAL", script.Text] : ["EVALSHA", Convert.ToHexStringLower(script.Hash)];
        var keys = KeysOf(term);
        return Resp.Command(
        [
            .. call,
            Format(keys.Length),
            .. keys,
            calls.Prefixes(term.Election, client.GetDatabase().Database),
            term.Candidate.ToString(),
            Format(term.Token),
            Format(LeaseState.ToMilliseconds(leaseDuration)),
        ]);
    }

    private void Complete(Renewal renewal, string response)
    {
        // With failover on disconnect, a successor may already lead once the leader's connection has closed.
        var hasDisconnected = held.Find(renewal.Term)?.Connection is { HasClosed: true };
        if (response == ":0" || hasDisconnected)
            renewal.SetResult(RenewAnswer.Lost);
        else if (response == ":1")
            renewal.SetResult(RenewAnswer.Renewed);
        else
            renewal.SetException(CreateError(response));
    }

    private StoreUnavailableException CreateError(string problem) => new(calls.LeaderConnectionError(problem));

    private string[] KeysOf(Term term) =>
        Array.ConvertAll(RedisKeys.LeaseScriptKeys(term.Election), key => calls.KeyPrefix + key.ToString());

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Does not wait for a renewal in progress, which restarts the idle timer.</summary>
    private void CloseUnlessBusy()
    {
        if (!_gate.TryEnter())
            return;

        try
        {
            _idleTimer?.Dispose();
            foreach (var connection in _connections.Values)
                connection.Dispose();
            _connections.Clear();
        }
        finally
        {
            _gate.Exit();
        }
    }

    private sealed class Renewal(Term term) : TaskCompletionSource<RenewAnswer>
    {
        public Term Term => term;
    }
}
