namespace AspireElection.Tests.Faults.Harness;

/// <summary>The faults applied to one direction of traffic through a <see cref="TcpProxy"/>.</summary>
internal sealed class Direction
{
    private volatile TaskCompletionSource? _held;
    private long _delay;

    /// <summary>
    /// Called with the proxied connection and the bytes of each chunk that is sent in this direction.
    /// </summary>
    public Action<ProxiedConnection, ReadOnlyMemory<byte>>? OnChunk { get; set; }

    /// <summary>The latency that the proxy adds to each chunk of data.</summary>
    public TimeSpan Delay
    {
        get => TimeSpan.FromTicks(Interlocked.Read(ref _delay));
        set => Interlocked.Exchange(ref _delay, value.Ticks);
    }

    /// <summary>Whether the proxy currently discards the data sent in this direction.</summary>
    public bool IsDropping { get; private set; }

    /// <summary>
    /// Buffers data until <see cref="Restore"/> is called. The sender blocks when the buffer is full.
    /// </summary>
    public void Hold() => _held ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Makes the proxy accept and discard the data sent in this direction.</summary>
    public void Drop() => IsDropping = true;

    public void Restore()
    {
        Delay = TimeSpan.Zero;
        IsDropping = false;
        var held = _held;
        _held = null;
        held?.TrySetResult();
    }

    /// <summary>Completes when the proxy no longer holds back the data sent in this direction.</summary>
    public async Task WaitUntilOpenAsync(CancellationToken stopping)
    {
        while (_held is { } held)
            await held.Task.WaitAsync(stopping);
    }
}
