namespace AspireElection.Timing;

/// <summary>Runs the callers that have the same key one at a time, in the order of their calls.</summary>
internal sealed class KeyedTurns
{
    /// <summary>By key, completes when the turn of its last caller has ended.</summary>
    private readonly Dictionary<string, Task> _ends = [];

    public async Task RunAsync(string key, Func<Task> run)
    {
        var ended = new TaskCompletionSource();
        Task? previous;
        lock (_ends)
        {
            previous = _ends.GetValueOrDefault(key);
            _ends[key] = ended.Task;
        }

        try
        {
            await (previous ?? Task.CompletedTask);
            await run();
        }
        finally
        {
            lock (_ends)
            {
                if (_ends[key] == ended.Task)
                    _ends.Remove(key);
            }

            ended.SetResult();
        }
    }

    /// <summary>Completes when the turns of all earlier callers have ended.</summary>
    public Task WaitForAllAsync()
    {
        lock (_ends)
            return Task.WhenAll([.. _ends.Values]);
    }
}
