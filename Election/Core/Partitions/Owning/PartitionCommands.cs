using System.Diagnostics.CodeAnalysis;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>Reads an operator's commands once for all partitions of a service on this node.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle to free.")]
internal sealed class PartitionCommands(PartitionService service, JobCommandStore store, CancellationToken stopping)
    : IJobCommandSource
{
    private volatile JobCommands? _latest;
    private volatile CancellationTokenSource _paused = new();
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isPaused;
    private long _readAt = long.MinValue;
    private Task _writing = Task.CompletedTask;

    public string Election => store.Election;

    /// <summary>Whether the commands have been read. Until then nothing may start, because it may be paused.</summary>
    public bool AreKnown => _latest is not null;

    public bool IsPaused => _isPaused;

    /// <summary>Canceled when the service is paused.</summary>
    public CancellationToken Paused => _paused.Token;

    /// <summary>Completes with the next pause, resume or run request.</summary>
    public Task Changed => _changed.Task;

    private ElectionContext Context => service.Context;

    /// <summary>Makes the next tick read the commands.</summary>
    public void Invalidate() => Interlocked.Exchange(ref _readAt, long.MinValue);

    /// <summary>Reads the commands if that is due, and returns whether they have changed.</summary>
    public async Task<bool> RefreshAsync(CancellationToken cancellationToken)
    {
        if (AreKnown && Context.Clock.GetTimestamp() < Interlocked.Read(ref _readAt))
            return false;
        Interlocked.Exchange(ref _readAt, Context.Clock.After(service.Times.CommandReadPeriod));
        var stored = new JobCommands(await Context.Store.ReadAsync(Election, string.Empty, cancellationToken));
        cancellationToken.ThrowIfCancellationRequested();
        var (previous, name) = (_latest ?? JobCommands.None, service.Name);
        var commands = stored.KeepingPauseOf(name, previous);
        SetPaused(commands.PauseOf(name)?.IsPaused == true);
        _latest = commands;
        // Otherwise the service would stay paused here, and run on nodes that join later.
        if (_isPaused && stored.PauseOf(name) is null && commands.PauseOf(name) is { } lost && _writing.IsCompleted)
        {
            _writing = WriteAsync(
                (term, current, limit) => current.PauseOf(name) is null
                    ? JobCommands.WritePauseAsync(Context.Store, term, name, lost, limit)
                    : ValueTask.CompletedTask);
        }

        if (commands.PauseOf(name) == previous.PauseOf(name) &&
            commands.RunRequestOf(name) == previous.RunRequestOf(name))
            return false;
        var changed = _changed;
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        changed.SetResult();
        return true;
    }

    /// <summary>Lists the service with the commands, where the page and the nodes of other builds find it.</summary>
    public void Register()
    {
        var isService = service.Definition.Job.IsService;
        if (_writing.IsCompleted && _latest?.IsPartitionedService(service.Name) != isService)
        {
            _writing = WriteAsync(
                (term, _, limit) =>
                    JobCommands.WritePartitionedAsync(Context.Store, term, service.Name, isService, limit));
        }
    }

    Task<JobCommands> IJobCommandSource.ReadAsync(CancellationToken cancellationToken) =>
        Task.FromResult(_latest ?? JobCommands.None);

    private void SetPaused(bool isPaused)
    {
        if (isPaused == _isPaused)
            return;
        if (isPaused)
            Context.Threads.Cancel(_paused);
        else
            _paused = new();
        _isPaused = isPaused;
        if (isPaused)
            ControlLog.JobPaused(Context.Logger, Context.Election, service.Name);
        else
            ControlLog.JobResumed(Context.Logger, Context.Election, service.Name);
    }

    private async Task WriteAsync(Func<Term, JobCommands, CancellationToken, ValueTask> write)
    {
        try
        {
            await store.WriteAsync(write, stopping);
            Invalidate();
        }
        catch (Exception)
        {
            // A later tick tries again, and the main election reports an outage.
        }

        // The next read shows the write, which must not be repeated until then.
        await Context.Clock.PauseAsync(service.Times.CommandReadPeriod, stopping);
    }
}
