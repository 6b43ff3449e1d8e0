namespace AspireElection.Migrations;

/// <summary>
/// The callers that wait for the migrations. The node does not campaign during a wait, because it could not work as the
/// leader. After a canceled wait, it campaigns again only once its version has succeeded.
/// </summary>
internal sealed class MigrationWaiters
{
    private readonly Lock _gate = new();
    private readonly CandidateLoop _loop;
    private readonly Task _migrated;
    private IDisposable? _suspension;
    private int _count;

    public MigrationWaiters(CandidateLoop loop, Task migrated)
    {
        _loop = loop;
        _migrated = migrated;
        migrated.ContinueWith(_ => ResumeCampaignIfReady(), TaskScheduler.Default);
    }

    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>Counts a caller until the result is disposed.</summary>
    public IDisposable Add()
    {
        lock (_gate)
        {
            _count++;
            _suspension ??= _loop.SuspendCampaign();
        }

        return new Undo(Remove);
    }

    private void Remove()
    {
        lock (_gate)
            _count--;

        ResumeCampaignIfReady();
    }

    private void ResumeCampaignIfReady()
    {
        lock (_gate)
        {
            if (_count > 0 || !_migrated.IsCompleted)
                return;

            _suspension?.Dispose();
            _suspension = null;
        }
    }
}
