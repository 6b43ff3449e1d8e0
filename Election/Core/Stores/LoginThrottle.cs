using System.Runtime.ExceptionServices;
using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Limits the logins to a server that keeps refusing them, however many loops and partitions retry: each refusal is
/// logged there, and may count towards a lockout. Between attempts, callers get the last refusal. Thread-safe.
/// </summary>
internal sealed class LoginThrottle(Func<Exception, bool> isRefusal, TimeProvider clock)
{
    /// <summary>Below one login per default retry period, even if the driver tries twice, as Npgsql does.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (ExceptionDispatchInfo Error, bool IsRetried)> _refusals = [];
    private long _nextAt = long.MinValue;

    /// <param name="logIn">Opens a connection.</param>
    /// <param name="source">
    /// Where it comes from. Only a source that was refused has to wait, because a pool can work without a login.
    /// </param>
    public async Task<T> RunAsync<T>(Func<Task<T>> logIn, string source = "")
    {
        Admit(source);
        try
        {
            var result = await logIn();
            Clear(source);
            return result;
        }
        catch (Exception exception) when (isRefusal(exception))
        {
            lock (_gate)
                _refusals[source] = (ExceptionDispatchInfo.Capture(exception), _refusals.ContainsKey(source));
            throw;
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            Clear(source);
            throw;
        }
    }

    private void Admit(string source)
    {
        lock (_gate)
        {
            if (!_refusals.TryGetValue(source, out var refusal))
                return;
            // One retry is immediate, because a token may have been renewed, or a pooled connection returned.
            if (refusal.IsRetried && clock.GetTimestamp() < _nextAt)
                refusal.Error.Throw();
            _nextAt = clock.After(Interval);
        }
    }

    private void Clear(string source)
    {
        lock (_gate)
        {
            if (_refusals.Remove(source))
                _nextAt = long.MinValue;
        }
    }
}
