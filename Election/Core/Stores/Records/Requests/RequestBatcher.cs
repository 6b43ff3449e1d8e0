namespace AspireElection.Stores.Records;

/// <summary>Collects the items that arrive while a request waits for its turn, and sends them together.</summary>
/// <param name="waitForTurn">Waits until a request may be sent. Its result is disposed after the response.</param>
/// <param name="send">Sends the items within a timeout, and returns the results by key.</param>
internal sealed class RequestBatcher<TItem, TResult>(
    Func<Task<IDisposable?>> waitForTurn,
    Func<IReadOnlyList<TItem>, TimeSpan, Task<IReadOnlyDictionary<string, TResult>>> send)
    where TItem : class
    where TResult : class
{
    private const int MaxKeys = 200;

    private readonly Lock _gate = new();
    private Batch? _collecting;

    public async Task<TResult?> SendAsync(string key, TItem item, TimeSpan timeout)
    {
        Batch batch;
        bool isNew;
        lock (_gate)
        {
            // A read never joins a batch that has been sent, because that may miss a write that preceded the read.
            // Equal items share their result, and other items for the same key need separate batches.
            isNew = _collecting is not { Items.Count: < MaxKeys } ||
                !item.Equals(_collecting.Items.GetValueOrDefault(key, item));
            batch = _collecting = isNew ? new Batch() : _collecting!;
            batch.Items[key] = item;
            batch.Timeout = timeout > batch.Timeout ? timeout : batch.Timeout;
        }

        if (isNew)
            _ = SendAsync(batch);
        return (await batch.Result.Task).GetValueOrDefault(key);
    }

    private async Task SendAsync(Batch batch)
    {
        try
        {
            using var turn = await waitForTurn();
            StopCollecting(batch);
            batch.Result.SetResult(await send([.. batch.Items.Values], batch.Timeout));
        }
        catch (Exception exception)
        {
            StopCollecting(batch);
            batch.Result.SetException(exception);
        }
    }

    private void StopCollecting(Batch batch)
    {
        lock (_gate)
        {
            if (_collecting == batch)
                _collecting = null;
        }
    }

    private sealed class Batch
    {
        public Dictionary<string, TItem> Items { get; } = [];

        public TimeSpan Timeout { get; set; }

        public TaskCompletionSource<IReadOnlyDictionary<string, TResult>> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
