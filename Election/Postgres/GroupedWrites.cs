using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>A ledger write that waits for its group.</summary>
internal sealed record GroupedWrite(Term Term, string Key, string Value, CancellationToken CancellationToken)
{
    public WriteStamp Stamp { get; } = WriteStamp.Next(Term);

    public TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>One statement cannot change a row twice.</summary>
    public bool Excludes(GroupedWrite other) =>
        Term.Election == other.Term.Election && (Key == other.Key || Term != other.Term);
}

/// <summary>
/// Sends the writes that arrive during one statement together in the next, so that busy partitions share its round
/// trip, its planning and its commit. A write that finds no statement in progress does not wait.
/// </summary>
/// <param name="sendAsync">Writes a group, and returns the elections whose term was accepted.</param>
internal sealed class GroupedWrites(Func<List<GroupedWrite>, CancellationToken, Task<List<string>>> sendAsync)
{
    private const int MaxGroupSize = 64;

    private readonly Lock _gate = new();
    private readonly Queue<GroupedWrite> _waiting = [];
    private bool _isSending;

    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        var write = new GroupedWrite(term, key, value, cancellationToken);
        bool wasSending;
        lock (_gate)
        {
            _waiting.Enqueue(write);
            (wasSending, _isSending) = (_isSending, true);
        }

        if (!wasSending)
            _ = DetachedTask.Start(SendAllAsync);

        return new(write.Completion.Task.WaitAsync(cancellationToken));
    }

    private async Task SendAllAsync()
    {
        while (TakeGroup() is { Count: > 0 } group)
        {
            try
            {
                var accepted = await SendUntilAllCancelAsync(group);
                foreach (var write in group)
                    End(write, accepted.Contains(write.Term.Election) ? null : new StaleTermException(write.Term));
            }
            catch (Exception exception)
            {
                group.ForEach(write => End(write, exception));
            }
        }
    }

    private async Task<List<string>> SendUntilAllCancelAsync(List<GroupedWrite> group)
    {
        // The source has no timer, and a callback may still use it after the statement.
        var abandoned = new CancellationTokenSource();
        var remaining = group.Count;
        var registrations = group.ConvertAll(write => write.CancellationToken.UnsafeRegister(OnCanceled, null));
        try
        {
            return await sendAsync(group, abandoned.Token);
        }
        finally
        {
            registrations.ForEach(registration => registration.Unregister());
        }

        void OnCanceled(object? state)
        {
            if (Interlocked.Decrement(ref remaining) == 0)
                ElectionThreads.Default.Cancel(abandoned);
        }
    }

    /// <summary>Returns no writes if none waits, which ends the sending.</summary>
    private List<GroupedWrite> TakeGroup()
    {
        List<GroupedWrite> group = [];
        lock (_gate)
        {
            while (group.Count < MaxGroupSize && _waiting.TryPeek(out var next) && !group.Exists(next.Excludes))
            {
                _waiting.Dequeue();
                if (!next.CancellationToken.IsCancellationRequested)
                    group.Add(next);
            }

            _isSending = group.Count > 0;
        }

        return group;
    }

    private static void End(GroupedWrite write, Exception? failure)
    {
        if (failure is null)
            write.Completion.SetResult();
        else if (write.CancellationToken.IsCancellationRequested)
            write.Completion.SetCanceled(write.CancellationToken);
        else
            write.Completion.SetException(failure);
    }
}
