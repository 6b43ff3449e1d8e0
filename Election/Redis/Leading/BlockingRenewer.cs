using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Renews leases without the thread pool or the client. It runs the ordinary script on one separate connection per
/// server.
/// </summary>
internal sealed class BlockingRenewer(IConnectionMultiplexer client, RedisCalls calls, HeldTerms<HeldLease> held)
    : IDisposable
{
    /// <summary>This many commands fit into the socket's buffer, so that sending them does not block.</summary>
    private const int PipelineDepth = 32;

    private readonly ConcurrentDictionary<EndPoint, RenewalConnection> _connections = [];

    /// <summary>
    /// Any TLS handshake can need the pool: to download a revocation list or an issuer, or in a certificate callback.
    /// </summary>
    private readonly bool _connectsInAdvance = client.LiveOptions() is { Ssl: true };

    /// <summary>
    /// Connects for a term while the pool has room, if a full pool could prevent that. It does not fail, and stops
    /// waiting after a sixth of the lease duration or when canceled, because the term is valid without the connection.
    /// </summary>
    public async Task PrepareAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        if (!_connectsInAdvance || held.Find(term) is not { MayRenewBlocking: true })
            return;
        if (KnownPrimaries.Find(client, KeysOf(term)[0]) is not [var primary])
            return;

        var preparation = GetConnection(primary).PrepareAsync(leaseDuration);
        await preparation.WaitAsync(RenewalConnection.TimeoutFor(leaseDuration), calls.Clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc cref="BlockingRenewal"/>
    public IEnumerable<Task<RenewAnswer>> Renew(IReadOnlyList<Term> terms, TimeSpan leaseDuration)
    {
        var renewals = terms.Select(term => new Renewal(term)).ToList();
        foreach (var ofServer in renewals.GroupBy(renewal => FindPrimary(renewal.Term)))
            RenewOn(ofServer.Key, [.. ofServer], leaseDuration);

        return renewals.Select(renewal => renewal.Task);
    }

    /// <summary>Renews terms on one server. Blocks until all the returned tasks have completed.</summary>
    public IEnumerable<Task<RenewAnswer>> Renew(EndPoint server, IEnumerable<Term> terms, TimeSpan leaseDuration)
    {
        var renewals = terms.Select(term => new Renewal(term)).ToList();
        RenewOn(server, renewals, leaseDuration);
        return renewals.Select(renewal => renewal.Task);
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    public EndPoint FindPrimary(Term term)
    {
        var primaries = KnownPrimaries.Find(client, KeysOf(term)[0]);
        if (primaries is [var primary])
            return primary;

        throw RedisErrors.Unavailable(
            client, $"has {primaries.Length} known primaries; list each server once, and only one primary");
    }

    private void RenewOn(EndPoint server, List<Renewal> renewals, TimeSpan leaseDuration)
    {
        try
        {
            var connection = GetConnection(server);
            foreach (var pipeline in renewals.Chunk(PipelineDepth))
            {
                // Sending the script's text first ensures that the server knows its hash.
                var commands = pipeline.Select((renewal, i) => CreateCommand(renewal.Term, leaseDuration, i == 0));
                foreach (var (renewal, response) in pipeline.Zip(connection.Send([.. commands], leaseDuration)))
                    Complete(renewal, response);
            }
        }
        catch (Exception exception)
        {
            var error = CreateError(exception);
            renewals.ForEach(renewal => renewal.TrySetException(error));
        }
    }

    private RenewalConnection GetConnection(EndPoint server) =>
        _connections.GetOrAdd(server, _ => new RenewalConnection(client, server, calls.Clock));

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
            renewal.SetException(CreateError(new IOException(response)));
    }

    private StoreUnavailableException CreateError(Exception cause) => new(calls.LeaderConnectionError(cause));

    private string[] KeysOf(Term term) =>
        Array.ConvertAll(RedisKeys.LeaseScriptKeys(term.Election), key => calls.KeyPrefix + key.ToString());

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    private sealed class Renewal(Term term) : TaskCompletionSource<RenewAnswer>
    {
        public Term Term => term;
    }
}
