using System.Collections.Concurrent;
using System.Text;
using AspireElection.Faults.Harness;

namespace AspireElection.Stores.Tests.Servers;

/// <summary>
/// A proxy that counts round trips, and how often a text was sent. A round trip is the first request of a connection or
/// a request that follows a response.
/// </summary>
internal sealed class CountingProxy : TcpProxy
{
    /// <summary>The texts that tests search for are sent early in a connection.</summary>
    private const int MostSent = 1024 * 1024;

    /// <summary>The error code with which PostgreSQL reports a lock timeout.</summary>
    private const string WaitedInVain = "C55P03\0";

    private readonly ConcurrentDictionary<ProxiedConnection, Talk> _talks = new();
    private int _asked;
    private int _waitedAgain;

    public CountingProxy(int target)
        : base(target)
    {
        ToServer.Passes = (connection, text) => Asks(_talks.GetOrAdd(connection, _ => new Talk()), text);
        ToNode.Passes = (connection, text) => Answers(_talks.GetOrAdd(connection, _ => new Talk()), text);
    }

    public int Trips => Asked + Volatile.Read(ref _waitedAgain);

    /// <summary>
    /// The round trips, excluding those that only resume a wait after a PostgreSQL lock timeout, because their number
    /// depends only on elapsed time.
    /// </summary>
    public int Asked => Volatile.Read(ref _asked);

    /// <summary>
    /// Counts how often a text was sent to the server in the first million characters of each connection.
    /// </summary>
    public int Sent(string text) => _talks.Values.Sum(t =>
    {
        lock (t)
            return t.Sent.ToString().Split(text).Length - 1;
    });

    private void Asks(Talk talk, ReadOnlyMemory<byte> bytes)
    {
        lock (talk)
        {
            if (talk.Sent.Length < MostSent)
                talk.Sent.Append(Encoding.Latin1.GetString(bytes.Span));
            if (!talk.IsAnswered)
                return;
            Interlocked.Increment(ref (talk.IsInVain ? ref _waitedAgain : ref _asked));
            (talk.IsAnswered, talk.IsInVain) = (false, false);
        }
    }

    private static void Answers(Talk talk, ReadOnlyMemory<byte> bytes)
    {
        lock (talk)
        {
            talk.IsAnswered = true;
            talk.IsInVain |= Encoding.Latin1.GetString(bytes.Span).Contains(WaitedInVain, StringComparison.Ordinal);
        }
    }

    private sealed class Talk
    {
        public StringBuilder Sent { get; } = new();

        public bool IsAnswered { get; set; } = true;

        public bool IsInVain { get; set; }
    }
}
