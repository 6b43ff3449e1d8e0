using AspireElection.Telemetry;

namespace AspireElection;

/// <content>What a closed connection means for a term; see <see cref="ElectionOptions.FailoverOnDisconnect"/>.</content>
public sealed partial class Candidate
{
    private readonly bool _replacesDisconnected;
    private readonly bool _waitsForExpiry;

    private string Promise => _replacesDisconnected || (Store.Kind == "postgres" && !_waitsForExpiry)
        ? $"{Store.Promise}; two leaders are possible if the server sees a leader's connection close and the leader does not (set FailoverOnDisconnect to false to prevent this)"
        : Store.Promise;

    void INode.Disconnected(Term term)
    {
        // Not by its loop, which may wait for an answer or for a thread: the next one is about to lead.
        if (Volatile.Read(ref _leaderLoop)?.Leadership is { } held && held.Term == term && held.End(LossReason.Lost))
            ElectionLog.Disconnected(Logger, Store.Kind, Election, term.Token);
    }

    bool INode.MayReplace(Leader leader)
    {
        if (_campaign.Stops || !IsFirstDeath())
            return false;
        _observer.SawEnd(leader.Term, "disconnected");
        ElectionLog.ReplacesDisconnected(Logger, leader.NodeId, Election, leader.Term);
        return true;
    }

    void INode.CannotReplace(string trouble) => ElectionLog.CannotReplace(Logger, Election, trouble);
}
