using AspireElection.Workers.Settings;

namespace AspireElection.Workers.Stores;

/// <summary>
/// Stops the worker if the store's server rejects its lease duration or denies a permission. These settings cannot be
/// validated before startup, and the worker would otherwise campaign forever and report the error only in its log.
/// </summary>
/// <remarks>
/// A worker that has been the leader keeps running when the store's server rejects its settings. They were accepted
/// once, so the server's configuration has changed and may be changed back.
/// </remarks>
internal sealed class ServerSettingsCheck(WorkerSettings settings, IHostApplicationLifetime lifetime)
{
    private volatile string? _error;
    private volatile bool _hasBeenLeader;

    /// <summary>The error that stopped the worker, or null if the server has rejected nothing.</summary>
    public string? Error => _error;

    /// <summary>Monitors the campaigns of a candidate that has not started yet.</summary>
    public void Attach(Candidate candidate) => candidate.Context.OnCampaignEnded = OnCampaignEnded;

    private void OnCampaignEnded(Exception? exception)
    {
        _hasBeenLeader |= exception is null;
        if (_hasBeenLeader || exception is not StoreUnavailableException error)
            return;
        if (!error.LeaseIsTooShort && !error.IsPermissionDenied)
            return;
        _error = error.LeaseIsTooShort ? $"{settings.LeaseDurationDescription}: {error.Message}" : error.Message;
        lifetime.StopApplication();
    }
}
