using System.Runtime.ExceptionServices;

namespace AspireElection.Stores;

/// <summary>
/// Limits the logins to a server that keeps refusing them, however many loops and partitions retry: each refusal is
/// logged there, and may count towards a lockout. Between attempts, callers get the last refusal. Thread-safe.
/// </summary>
/// <param name="isRefusal">Whether an exception reports wrong credentials.</param>
/// <param name="clock">Times the attempts.</param>
/// <param name="loginsPerAttempt">How often the driver logs in before it gives up.</param>
internal sealed class LoginThrottle(Func<Exception, bool> isRefusal, TimeProvider clock, int loginsPerAttempt = 1)
{
    /// <summary>Just above the default retry period, so that a leader can retry within its trust window.</summary>
    private readonly TimeSpan _interval = TimeSpan.FromSeconds(2.5) * loginsPerAttempt;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (ExceptionDispatchInfo Error, bool IsRetried)> _refusals = [];
    private (string Source, long At)? _lastRetry;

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

    /// <summary>Lets a source try again, because it has a connection that works.</summary>
    public void Clear(string source)
    {
        lock (_gate)
        {
            if (_refusals.Remove(source, out var refusal) && refusal.IsRetried)
                _lastRetry = null;
        }
    }

    private void Admit(string source)
    {
        lock (_gate)
        {
            if (!_refusals.TryGetValue(source, out var refusal))
                return;
            // The source that tried last waits longer, so that it cannot starve the others.
            var delay = _refusals.Count > 1 && _lastRetry?.Source == source ? _interval * 1.5 : _interval;
            // One retry is immediate, because a token may have been renewed, or a pooled connection returned.
            if (refusal.IsRetried && _lastRetry is { } last && clock.GetElapsedTime(last.At) < delay)
                refusal.Error.Throw();
            _lastRetry = (source, clock.GetTimestamp());
        }
    }
}
