namespace AspireElection.Tests.Hosting.Histories;

/// <summary>One run of a job or a migration step, or the work of one instance of a service.</summary>
internal sealed class Execution(HostProcess process, string name, WorkKind kind) : IDisposable
{
    private long? _endedAt;

    public HostProcess Process => process;

    public string Name => name;

    public WorkKind Kind => kind;

    /// <summary>When its token was canceled or its service was stopped, or null.</summary>
    public long? StopRequestedAt { get; private set; }

    /// <summary>When the leadership under which it began was resigned or lost, or null.</summary>
    public long? TermEndedAt { get; set; }

    public bool IsRunning => _endedAt is null && process.IsAlive;

    public bool WasRunningSince(long time) => IsRunning || _endedAt >= time;

    public void OnStopRequested()
    {
        if (!IsRunning || StopRequestedAt is not null)
            return;

        StopRequestedAt = process.Now;
        process.Note($"is to stop {name}");
    }

    public void Dispose()
    {
        if (!IsRunning)
            return;

        _endedAt = process.Now;
        process.Note($"ends {name}");
    }

    public override string ToString() => $"{name} on {process}";
}

internal enum WorkKind
{
    Migration,
    Job,

    /// <summary>A leader's service or function that ends its own work.</summary>
    Loop,

    /// <summary>What a leader's service has started, and only the exit of its process ends.</summary>
    LeftBehind,

    /// <summary>The job or the service of a tenant.</summary>
    Tenant,
}
