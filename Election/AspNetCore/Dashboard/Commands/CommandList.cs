using System.Collections.Immutable;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Commands;

/// <summary>The most recent failover tests and their results, newest first. They are kept in memory only.</summary>
internal sealed class CommandList(ElectionMonitors monitors)
{
    public const int Capacity = 20;

    private const int MaxRunning = 8;

    private readonly Lock _gate = new();
    private ImmutableList<CommandRun> _runs = [];
    private int _count;

    public IReadOnlyList<CommandRun> All => Volatile.Read(ref _runs);

    /// <summary>
    /// Adds a command and assigns its sequence number. Returns null if too many of them are running, because a
    /// leader change could not be attributed to one failover test.
    /// </summary>
    public CommandRun? TryAdd(CommandRun run)
    {
        lock (_gate)
        {
            if (_runs.Count(each => each.IsRunning) >= MaxRunning)
                return null;
            run = run with { Number = ++_count };
            var kept = _runs.Insert(0, run);
            // A running command is never evicted from the list, because its result has yet to be stored.
            if (kept.Count > Capacity)
                kept = kept.RemoveAt(kept.FindLastIndex(each => !each.IsRunning));
            Volatile.Write(ref _runs, kept);
        }

        monitors.Changed.Raise();
        return run;
    }

    public void Replace(CommandRun run)
    {
        lock (_gate)
            Volatile.Write(ref _runs, [.. _runs.Select(each => each.Number == run.Number ? run : each)]);
        monitors.Changed.Raise();
    }
}
