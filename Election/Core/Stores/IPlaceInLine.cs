using AspireElection.Timing;

namespace AspireElection;

/// <summary>Why a candidate waits no more.</summary>
internal enum WaitEnd
{
    Granted,
    Cancelled,
    Failed,
}

/// <summary>One candidate's place in the line before a seat: what a store gives the <see cref="LeaseWaiter"/>, which makes one call at a time.</summary>
internal interface IPlaceInLine
{
    /// <summary>The store sets it when there is news of the seat.</summary>
    Wake Wake { get; }

    /// <summary>Begins to listen, so that nothing after the first look is missed.</summary>
    ValueTask EnterAsync(CancellationToken cancellationToken);

    /// <summary>When the seat may be taken. Asked after every wake-up: a store that is told its news answers without a request.</summary>
    ValueTask<Prospect> LookAsync(CancellationToken cancellationToken);

    /// <summary>Takes the seat in a step that only one can win; null when it was refused.</summary>
    ValueTask<Grant?> TakeAsync(CancellationToken cancellationToken);

    /// <summary>Always called, also where entering failed. It must not hold up a grant.</summary>
    ValueTask LeaveAsync(WaitEnd end);
}
