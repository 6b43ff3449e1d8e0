namespace AspireElection.Migrations;

/// <summary>The requests to run all steps again. One run serves all that arrived before it began.</summary>
internal sealed class MigrationRequests
{
    private readonly Lock _gate = new();
    private volatile TaskCompletionSource _arrived = CreateSignal();
    private volatile TaskCompletionSource? _served;

    /// <summary>Completes when there is a request that no run has taken.</summary>
    public Task Arrived => _arrived.Task;

    /// <summary>Completes when the runs for all requests have succeeded.</summary>
    public Task Served => _served?.Task ?? Task.CompletedTask;

    public void Add()
    {
        lock (_gate)
        {
            _served ??= CreateSignal();
            _arrived.TrySetResult();
        }
    }

    /// <summary>Assigns the new requests to the run that begins. Returns false if there are none.</summary>
    public bool TryTake()
    {
        lock (_gate)
        {
            if (!Arrived.IsCompleted)
                return false;

            _arrived = CreateSignal();
            return true;
        }
    }

    public void OnRunSucceeded()
    {
        lock (_gate)
        {
            // A request that has arrived during the run needs another.
            if (Arrived.IsCompleted)
                return;

            _served?.SetResult();
            _served = null;
        }
    }

    /// <summary>Fails the current requests and all later ones.</summary>
    public void Fail(Exception exception)
    {
        lock (_gate)
        {
            _served ??= CreateSignal();
            _served.SetException(exception);
        }
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
