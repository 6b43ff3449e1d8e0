using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>Checks without the migration lease whether anything is pending. Only the migrator's loop uses it.</summary>
internal sealed class DatabaseProbe(ElectionContext context, WakeSignal wake)
{
    /// <summary>How long the first check is expected to take, and the time between two checks.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Allows for a database that is resuming, because it may have been replaced.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(10);

    private Task<DatabaseFinding>? _checking;
    private long _startedAt;

    public DatabaseFinding Finding { get; private set; }

    public bool IsChecking => _checking is not null;

    /// <summary>Begins a check, unless one is in progress or has just been made.</summary>
    public void Check(Func<Task<bool>> isUpToDate)
    {
        var isRecent = Finding != DatabaseFinding.Unknown && context.Clock.GetElapsedTime(_startedAt) < Interval;
        if (IsChecking || isRecent)
            return;

        _startedAt = context.Clock.GetTimestamp();
        _checking = CheckAsync(isUpToDate);
        wake.SetAfter(_checking);
    }

    /// <summary>Updates the finding.</summary>
    public void Collect()
    {
        var elapsed = context.Clock.GetElapsedTime(_startedAt);
        if (_checking is { IsCompleted: true })
        {
            Finding = _checking.Result;
            _checking = null;
        }
        else if (IsChecking && Finding < DatabaseFinding.Unavailable && elapsed >= Interval)
        {
            Finding = elapsed < StallTime ? DatabaseFinding.Slow : DatabaseFinding.Stalled;
        }
    }

    /// <summary>Makes the next check immediate, because another node may have migrated since the last one.</summary>
    public void Reset()
    {
        if (!IsChecking && Finding != DatabaseFinding.UpToDate)
            Finding = DatabaseFinding.Unknown;
    }

    private async Task<DatabaseFinding> CheckAsync(Func<Task<bool>> isUpToDate)
    {
        try
        {
            // The application's code may block before its first await.
            var result = false;
            await context.Threads.Start(async () => result = await isUpToDate());
            return result ? DatabaseFinding.UpToDate : DatabaseFinding.Pending;
        }
        catch (Exception exception)
        {
            // A run will hit the same error and record it.
            return DatabaseOutage.IsCauseOf(exception) ? DatabaseFinding.Unavailable : DatabaseFinding.Pending;
        }
    }
}
