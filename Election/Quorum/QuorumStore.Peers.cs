using AspireElection.Stores.Quorum.Replicated;
using AspireElection.Stores.Quorum.Transport;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum;

/// <content>Handles messages and requests from other peers.</content>
public sealed partial class QuorumStore
{
    /// <summary>
    /// The maximum number of requests served concurrently. Further requests are dropped, and the sender retries.
    /// </summary>
    private const int MostQuestions = 512;

    /// <summary>The time limit for serving a request. No requester waits longer than this.</summary>
    private static readonly TimeSpan AnswerLimit = RequestBound.Longest;

    private int _answering;

    private void Hear(Connection connection, ReadOnlyMemory<byte> content)
    {
        switch (PeerMessage.Parse(content, connection.Peer, _peers.Self))
        {
            case PeerMessage.Said said when connection.Peer != Claim.Client:
                TryOf(said.Election)?.Hear(said.Message);
                break;
            case PeerMessage.Asked asked:
                _ = AnswerAsync(connection, asked);
                break;
            case PeerMessage.Answered answered:
                _requests.Hear(connection.Peer, answered);
                break;
        }
    }

    /// <summary>
    /// Returns the election's group, or null if the name is invalid, the election limit is reached, or the store is
    /// disposed.
    /// </summary>
    private Group? TryOf(string election)
    {
        try
        {
            return Of(election);
        }
        catch (Exception refused) when (refused is ArgumentException or StoreUnavailableException or ObjectDisposedException)
        {
            // The sender is authenticated, but it may run a different version, or a peer may be shutting down.
            return null;
        }
    }

    private async Task AnswerAsync(Connection connection, PeerMessage.Asked asked)
    {
        if (Interlocked.Increment(ref _answering) > MostQuestions)
        {
            Interlocked.Decrement(ref _answering);
            return;
        }

        byte[]? answer = null;
        try
        {
            using var limit = new CancellationTokenSource(AnswerLimit, _clock);
            answer = await AnswerAsync(asked, connection.Peer == Claim.Client, limit.Token);
        }
        catch (Exception failure) when (failure is StoreUnavailableException or OperationCanceledException or ObjectDisposedException or ArgumentException)
        {
            // The requester receives an empty response.
        }
        finally
        {
            Interlocked.Decrement(ref _answering);
        }

        connection.Send(new PeerMessage.Answered(asked.Number, answer).ToBytes());
    }

    private async Task<byte[]?> AnswerAsync(PeerMessage.Asked asked, bool byClient, CancellationToken cancellationToken)
    {
        // A read-only client must not create groups, which count toward this peer's election limit.
        if (byClient && !Knows(asked.Election))
            return AnswerWithNothing(asked);
        var group = Of(asked.Election);
        switch (asked.Question)
        {
            case Question.Members:
                var members = MembersOf(asked.Election);
                if (!byClient)
                    members.TryMerge(asked.Body);
                return members.ToBytes();
            case Question.Seat:
                return (await group.SeatAsync(cancellationToken)).ToBytes();
            case Question.Knowledge when Bytes.TryRead(asked.Body, LedgerQuery.Read) is { } query:
                return (await group.KnowledgeAsync(query, cancellationToken)).ToBytes();
            case Question.Read when Bytes.TryRead(asked.Body, LedgerQuery.Read) is { } query:
                return (await group.ReadAsync(query, cancellationToken)).ToBytes();
            case Question.Write when !byClient && ForwardedWrite.Parse(asked.Body) is { } write:
                return (await group.WriteAsync(write.Term(asked.Election), write.Command, cancellationToken)).ToBytes();
            case Question.MakeEligible when !byClient && Bytes.TryRead(asked.Body, r => r.ReadString()) is { } peer:
                return (await group.MakeEligibleAsync(peer, cancellationToken)).ToBytes();
            default:
                return null;
        }
    }

    private bool Knows(string election) => _groups.ContainsKey(election) ||
        (ElectionOptionsValidator.IsName(election) && Directory.Exists(Path.GetDirectoryName(_folder.LogOf(election))));

    private byte[]? AnswerWithNothing(PeerMessage.Asked asked) => asked.Question switch
    {
        Question.Members => new MemberTable(asked.Election, _clock).ToBytes(),
        Question.Seat => new SeatView(0, null, TimeSpan.Zero, false).ToBytes(),
        Question.Knowledge when Bytes.TryRead(asked.Body, LedgerQuery.Read) is { } query =>
            new PeerKnowledge(0, 0, _peers.Initial, query.Of(new ElectionState())).ToBytes(),
        _ => null,
    };
}
