using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Servers;

/// <summary>
/// A proxy that counts round trips, and how often a text was sent. A round trip is the first request of a connection or
/// a request that follows a response.
/// </summary>
internal sealed class CountingProxy : TcpProxy
{
    /// <summary>
    /// How much of each connection's request data is recorded. The texts that tests search for are sent early in a
    /// connection.
    /// </summary>
    private const int MaxRecordedLength = 1024 * 1024;

    /// <summary>The error code with which PostgreSQL reports a lock timeout.</summary>
    private const string LockTimeoutCode = "C55P03\0";

    private readonly ConcurrentDictionary<ProxiedConnection, ConnectionState> _connections = new();
    private int _requests;
    private int _resumedWaits;
    private int _errors;

    public CountingProxy(int target)
        : base(target)
    {
        ToServer.OnChunk =
            (connection, text) => OnRequest(_connections.GetOrAdd(connection, _ => new ConnectionState()), text);
        ToNode.OnChunk =
            (connection, text) => OnResponse(_connections.GetOrAdd(connection, _ => new ConnectionState()), text);
    }

    /// <summary>The responses that contain a PostgreSQL error.</summary>
    public int Errors => Volatile.Read(ref _errors);

    public int RoundTrips => Requests + Volatile.Read(ref _resumedWaits);

    /// <summary>
    /// The round trips, excluding those that only resume a wait after a PostgreSQL lock timeout, because their number
    /// depends only on elapsed time.
    /// </summary>
    public int Requests => Volatile.Read(ref _requests);

    /// <summary>
    /// Counts how often a text was sent to the server in the first million characters of each connection.
    /// </summary>
    public int Sent(string text) => _connections.Values.Sum(t =>
    {
        lock (t)
            return t.Sent.ToString().Split(text).Length - 1;
    });

    /// <summary>Returns the matches of a pattern in the first million characters that each connection sent.</summary>
    public List<string> FindSent(Regex pattern) => [.. _connections.Values.SelectMany(state =>
    {
        lock (state)
            return pattern.Matches(state.Sent.ToString()).Select(match => match.Value);
    })];

    private void OnRequest(ConnectionState state, ReadOnlyMemory<byte> bytes)
    {
        lock (state)
        {
            if (state.Sent.Length < MaxRecordedLength)
                state.Sent.Append(Encoding.Latin1.GetString(bytes.Span));
            if (!state.HasResponse)
                return;
            Interlocked.Increment(ref (state.HasTimedOut ? ref _resumedWaits : ref _requests));
            (state.HasResponse, state.HasTimedOut) = (false, false);
        }
    }

    private void OnResponse(ConnectionState state, ReadOnlyMemory<byte> bytes)
    {
        lock (state)
        {
            state.HasResponse = true;
            var text = Encoding.Latin1.GetString(bytes.Span);
            state.HasTimedOut |= text.Contains(LockTimeoutCode, StringComparison.Ordinal) ||
                text.Contains("wait expired", StringComparison.Ordinal);
            if (text.Contains("VERROR\0", StringComparison.Ordinal))
                Interlocked.Increment(ref _errors);
        }
    }

    private sealed class ConnectionState
    {
        public StringBuilder Sent { get; } = new();

        public bool HasResponse { get; set; } = true;

        public bool HasTimedOut { get; set; }
    }
}
