using System.Collections.Concurrent;
using System.Text;
using AspireElection.Faults.Harness;

namespace AspireElection.Stores.Tests.Servers;

/// <summary>
/// A proxy that counts round trips, which are requests that follow an answer and the first of each connection, and how
/// often something was asked.
/// </summary>
internal sealed class CountingProxy : TcpProxy
{
    /// <summary>What is looked for is asked at the beginning.</summary>
    private const int MostSent = 1024 * 1024;

    /// <summary>PostgreSQL's answer to a wait that took as long as it may.</summary>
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

    /// <summary>Without those that only went on with a wait that PostgreSQL had ended at its time: they are nobody's doing but the clock's.</summary>
    public int Asked => Volatile.Read(ref _asked);

    /// <summary>How often a text was sent to the server, among the first million characters of each connection.</summary>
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
