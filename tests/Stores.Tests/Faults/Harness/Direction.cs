namespace AspireElection.Faults.Harness;

/// <summary>The faults applied to one direction of traffic through a <see cref="TcpProxy"/>.</summary>
internal sealed class Direction
{
    private volatile TaskCompletionSource? _held;
    private long _delay;

    /// <summary>Called with the connection and the data of each chunk that is sent.</summary>
    public Action<ProxiedConnection, ReadOnlyMemory<byte>>? OnChunk { get; set; }

    /// <summary>The latency added to each chunk.</summary>
    public TimeSpan Delay
    {
        get => TimeSpan.FromTicks(Interlocked.Read(ref _delay));
        set => Interlocked.Exchange(ref _delay, value.Ticks);
    }

    /// <summary>Whether data is currently discarded.</summary>
    public bool IsDropping { get; private set; }

    /// <summary>
    /// Buffers data until <see cref="Restore"/> is called. The sender blocks when the buffer is full.
    /// </summary>
    public void Hold() => _held ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Accepts data and discards it.</summary>
    public void Drop() => IsDropping = true;

    public void Restore()
    {
        Delay = TimeSpan.Zero;
        IsDropping = false;
        var held = _held;
        _held = null;
        held?.TrySetResult();
    }

    /// <summary>Completes when data is no longer being held.</summary>
    public async Task WaitUntilOpenAsync(CancellationToken stopping)
    {
        while (_held is { } held)
            await held.Task.WaitAsync(stopping);
    }
}
