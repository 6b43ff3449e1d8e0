namespace AspireElection;

/// <summary>Keeps the first reason that any thread sets. Store it in a field that is not read-only.</summary>
internal struct LossReasonLatch
{
    // The reason plus one, so that the default value of this struct has none.
    private int _state;

    public LossReason? Value
    {
        get
        {
            var state = Volatile.Read(ref _state);
            return state == 0 ? null : (LossReason)(state - 1);
        }
    }

    /// <summary>Returns false if a reason was already set.</summary>
    public bool TrySet(LossReason reason) => Interlocked.CompareExchange(ref _state, (int)reason + 1, 0) == 0;
}
