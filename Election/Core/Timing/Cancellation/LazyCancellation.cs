namespace AspireElection.Timing;

/// <summary>A cancellation source that is allocated only when its token is first requested.</summary>
internal struct LazyCancellation
{
    private static readonly CancellationTokenSource Canceled = new();

    private CancellationTokenSource? _source;

    public CancellationToken Token
    {
        get
        {
            if (Volatile.Read(ref _source) is not { } source)
                source = Interlocked.CompareExchange(ref _source, new CancellationTokenSource(), null) ?? _source!;
            return source == Canceled ? new CancellationToken(canceled: true) : source.Token;
        }
    }

    /// <summary>Cancels the token on a thread where the application's callbacks may block.</summary>
    public void Cancel(ElectionThreads threads)
    {
        var source = Interlocked.CompareExchange(ref _source, Canceled, null);
        if (source is { IsCancellationRequested: false } && source != Canceled)
            threads.Cancel(source);
    }
}
