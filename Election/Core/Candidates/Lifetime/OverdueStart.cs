using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Detects a process that has awaited a job ahead of its host, and one lease duration later has neither started the
/// host nor begun another wait. It is stuck or runs a one-off command, and as a leader it would keep all other work
/// from running. It therefore campaigns last, and any started node preempts it.
/// </summary>
internal sealed class OverdueStart(ElectionContext context, CandidateLoop loop, ICandidateWorkload workload)
{
    private readonly Lock _gate = new();
    private bool _isHostExpected;
    private int _pendingWaits;
    private int _endedWaits;

    public void OnStartedAheadOfHost()
    {
        lock (_gate)
            _isHostExpected = true;
    }

    public void OnHostStarted()
    {
        lock (_gate)
            _isHostExpected = false;

        Clear();
    }

    public void OnStopping()
    {
        lock (_gate)
            _isHostExpected = false;
    }

    /// <summary>Counts a wait ahead of the host, until the result is disposed.</summary>
    public IDisposable BeginWait(CancellationToken stopping)
    {
        lock (_gate)
            _pendingWaits++;

        Clear();
        return new Undo(() => _ = DetachedTask.Start(() => EndWaitAsync(stopping)));
    }

    private async Task EndWaitAsync(CancellationToken stopping)
    {
        int waitNumber;
        lock (_gate)
        {
            _pendingWaits--;
            waitNumber = ++_endedWaits;
        }

        while (true)
        {
            await context.Clock.PauseAsync(context.Times.LeaseDuration, stopping);
            lock (_gate)
            {
                if (!IsOverdueAfter(waitNumber))
                    return;

                // A job outlasts a wait that was canceled, and a preemption would interrupt it.
                if (workload.IsBusy)
                    continue;

                context.Node.TrySetStartOverdue(true);
            }

            loop.AdvertisePriority();
            return;
        }
    }

    private bool IsOverdueAfter(int waitNumber)
    {
        // After a handover, the previous build would take over and keep this build's work from running.
        if (context.Node.HasRequestedHandover)
            return false;

        var wasLastWait = _pendingWaits == 0 && _endedWaits == waitNumber;
        return wasLastWait && _isHostExpected;
    }

    private void Clear()
    {
        if (context.Node.TrySetStartOverdue(false))
            loop.AdvertisePriority();
    }
}
