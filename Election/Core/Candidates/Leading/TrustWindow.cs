namespace AspireElection;

/// <summary>
/// The time during which a leader may act on its term. Each check reads the clock, and once a check has returned false,
/// no late confirmation can reopen the window.
/// </summary>
internal sealed class TrustWindow(TimeProvider clock, long until)
{
    // Once the trust window is closed, this field holds the bitwise complement of the closing time, which is negative,
    // unlike any timestamp.
    private long _until = until;

    /// <summary>
    /// The timestamp at which the trust window ends, or <see cref="long.MinValue"/> once it is closed.
    /// </summary>
    public long Until => Volatile.Read(ref _until) is >= 0 and var until ? until : long.MinValue;

    /// <summary>
    /// The timestamp at which the trust window was closed or expired, or null until a caller has closed it.
    /// </summary>
    public long? EndedAt => Volatile.Read(ref _until) is < 0 and var ended ? ~ended : null;

    /// <summary>Whether the trust window is open at this instant. Reads the clock once and does not allocate.</summary>
    public bool IsOpen
    {
        get
        {
            var now = clock.GetTimestamp();
            while (true)
            {
                var until = Volatile.Read(ref _until);
                if (now < until)
                    return true;
                // The first caller that sees the expiry closes the trust window. Otherwise a concurrent renewal could
                // make a later check return true again.
                if (until < 0 || Interlocked.CompareExchange(ref _until, ~until, until) == until)
                    return false;
            }
        }
    }

    /// <summary>Extends the trust window. Returns false if it closed before the renewal was confirmed.</summary>
    public bool Extend(long newUntil)
    {
        while (IsOpen)
        {
            var until = Volatile.Read(ref _until);
            if (until < 0)
                return false;
            if (newUntil <= until || Interlocked.CompareExchange(ref _until, newUntil, until) == until)
                return true;
        }

        return false;
    }

    /// <summary>Closes the trust window immediately.</summary>
    public void Close()
    {
        while (IsOpen)
        {
            var until = Volatile.Read(ref _until);
            // If the trust window is already closed, keep the earlier closing time.
            if (until < 0 || Interlocked.CompareExchange(ref _until, ~clock.GetTimestamp(), until) == until)
                return;
        }
    }
}
