using AspireElection.Workers.Settings;

namespace AspireElection.Workers.Output;

/// <summary>Prints an event line for each election callback.</summary>
internal sealed class EventLines(
    WorkerSettings settings, EventText text, LineWriter lines, TimeProvider clock, IServiceProvider services)
{
    public void Attach(ElectionCallbacks callbacks)
    {
        // Use the time of the event, not the time of printing. A busy thread pool delays callbacks, and the merged
        // output of all nodes would then appear to show two leaders.
        callbacks.BecameLeader += leadership => lines.Write(text.BecameLeader(leadership.Since, leadership.Token));
        callbacks.LostLeadership += (leadership, reason) =>
            lines.Write(text.LostLeadership(leadership.EndedAt ?? clock.GetUtcNow(), leadership.Token, reason));
        callbacks.NewLeader += leader =>
        {
            // If this node is the new leader, it has already printed BECAME LEADER. Another process with the same node
            // ID is a different node.
            var self = services.GetRequiredKeyedService<Candidate>(settings.LockName).Id;
            if (leader.Incarnation != self.Incarnation || leader.NodeId != self.NodeId)
                lines.Write(text.NewLeader(clock.GetUtcNow(), leader));
        };
    }
}
