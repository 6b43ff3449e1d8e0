using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Keeps one step's tenants migrated after its build has succeeded. It finds those that another build has signed up,
/// and retries the broken ones.
/// </summary>
internal sealed class TenantWatcher(TenantSet set)
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly WakeSignal _wake = new(set.Node.Clock, set.Node.Times.RetryPeriod);
    private readonly List<Task> _attempts = [];
    private long _demandedMark;
    private bool _hasReadRecords;

    /// <summary>Why the last call of the source has failed, or null.</summary>
    public string? SourceError { get; private set; }

    private ElectionContext Node => set.Node;

    /// <summary>Requests a call of the source that begins after a mark.</summary>
    public void Demand(long mark)
    {
        lock (_gate)
            _demandedMark = Math.Max(_demandedMark, mark);

        _wake.Set();
    }

    public async Task RunAsync(Task migrated)
    {
        await migrated.CompletesWithinAsync(Timeout.InfiniteTimeSpan, Node.Clock, set.Stopping);
        using var whenStopping = _wake.SetOn(set.Stopping);
        while (!set.Stopping.IsCancellationRequested)
        {
            try
            {
                if (!Node.Node.IsPassive)
                    await AdvanceAsync();
            }
            catch (Exception)
            {
                // The records could not be read. The candidate reports an outage, and the next round tries again.
            }

            await _wake.WaitUntilAsync(Node.Clock.After(Tick));
        }
    }

    private async Task AdvanceAsync()
    {
        await ListIfDueAsync();
        if (set.Keys.ListedMark == 0)
            return;

        // A key that appears later is checked against its database, because it may be an old key with a new one.
        if (!_hasReadRecords)
            await set.ReadRecordsAsync(set.Stopping);

        _hasReadRecords = true;
        _attempts.RemoveAll(attempt => attempt.IsCompleted);
        var due = set.All.Where(IsDue).OrderBy(tenant => tenant.Failure?.At ?? long.MinValue)
            .Take(set.Step.Options.MaxConcurrency - _attempts.Count).ToList();
        foreach (var tenant in due)
        {
            // An attempt is not awaited, so a slow tenant delays no other.
            var attempt = set.AttemptAsync(tenant, TenantReason.Verify, TenantKeys.CreateMark());
            _attempts.Add(attempt);
            _wake.SetAfter(attempt);
        }
    }

    private bool IsDue(Tenant tenant) =>
        !tenant.IsMigrated && tenant.Attempt.IsCompleted && tenant.Failure?.IsRetryDue(Node.Clock) != false;

    private async Task ListIfDueAsync()
    {
        long mark;
        lock (_gate)
            mark = SourceError is null ? _demandedMark : 0;

        if (set.Keys.IsDue())
            mark = Math.Max(mark, set.Keys.ListedMark);
        else if (mark <= set.Keys.ListedMark)
            return;

        try
        {
            await set.Keys.ListAfterAsync(mark, set.Stopping);
            SourceError = null;
        }
        catch (InvalidOperationException failure)
        {
            if (SourceError is null)
                TenantLog.SourceFailed(Node.Logger, Node.Election, set.Step.Name, failure.InnerException);

            SourceError = failure.Message;
        }
    }
}
