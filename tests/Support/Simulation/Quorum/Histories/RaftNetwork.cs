using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>
/// A simulated network that drops, duplicates, delays and reorders messages, with symmetric and one-way partitions.
/// </summary>
internal sealed class RaftNetwork(RaftHistory history, SeededRandom dice)
{
    private readonly Dictionary<(int From, int To), int> _cut = [];

    public long Messages { get; private set; }

    public void Send(int from, RaftMessage message)
    {
        var to = RaftHistory.IndexOf(message.To);
        Messages++;
        if (_cut.GetValueOrDefault((from, to)) > 0 || (history.AreFaultsActive && dice.NextBool(history.Plan.LossRate)))
            return;
        Deliver(to, message);
        if (dice.NextBool(history.Plan.DuplicateRate))
            Deliver(to, message);
    }

    public void Cut(int from, int to, int by) => _cut[(from, to)] = _cut.GetValueOrDefault((from, to)) + by;

    private void Deliver(int to, RaftMessage message)
    {
        var plan = history.Plan;
        var latency = dice.Between(plan.Latency / 4, plan.Latency);
        if (dice.NextBool(plan.DelayRate) && history.AreFaultsActive)
            latency += dice.Between(0, plan.MaxDelay);
        history.At(history.Now + latency, () => history.Nodes[to].Receive(message));
    }
}
