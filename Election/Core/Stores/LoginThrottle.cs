using System.Runtime.ExceptionServices;
using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Limits the logins to a server that keeps refusing them, however many loops and partitions retry: each refusal is
/// logged there, and may count towards a lockout. Between attempts, callers get the last refusal. Thread-safe.
/// </summary>
internal sealed class LoginThrottle(Func<Exception, bool> isRefusal, TimeProvider clock)
{
    /// <summary>A store with two kinds of connections stays below one login per default retry period.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private ExceptionDispatchInfo? _refusal;
    private long _nextAt;

    public async Task<T> RunAsync<T>(Func<Task<T>> logIn)
    {
        Admit();
        try
        {
            var result = await logIn();
            lock (_gate)
                _refusal = null;
            return result;
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            lock (_gate)
            {
                // One retry is immediate, because a token may have been renewed, or a pool may have a connection left.
                _nextAt = _refusal is null ? long.MinValue : _nextAt;
                _refusal = isRefusal(exception) ? ExceptionDispatchInfo.Capture(exception) : null;
            }

            throw;
        }
    }

    private void Admit()
    {
        lock (_gate)
        {
            if (clock.GetTimestamp() < _nextAt)
                _refusal?.Throw();
            _nextAt = clock.After(Interval);
        }
    }
}
