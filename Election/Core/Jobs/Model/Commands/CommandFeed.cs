using System.Diagnostics.CodeAnalysis;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>
/// Provides the stored commands to all work of one node. It never moves backward: if the store returns an older
/// command, as it does after a restore, the feed keeps the later one and writes it back.
/// </summary>
/// <param name="context">The context of the main election.</param>
/// <param name="store">The stored commands.</param>
/// <param name="work">The jobs and services of this build, including the partitioned ones.</param>
/// <param name="jobClock">The clock by which jobs are due.</param>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle to free.")]
internal sealed class CommandFeed(
    ElectionContext context, JobCommandStore store, IEnumerable<WorkDefinition> work, TimeProvider jobClock)
{
    /// <summary>By this many failed reads in a row, the candidate has noticed an outage of the whole store.</summary>
    private const int FailuresBeforeWarning = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, KnownCommands> _known =
        work.ToDictionary(definition => definition.Name, definition => new KnownCommands(definition));
    private readonly SharedCall<bool> _refresh = new();
    private CancellationTokenSource _changed = new();
    private (long Number, DateTimeOffset StartedAt, JobCommands? Commands) _lastRead;
    private long _reads;
    private long _nextReadAt = long.MinValue;
    private long _resignedTerm;
    private long _resignationSeenAt = long.MinValue;
    private int _failures;
    private int _isWriting;

    /// <summary>Canceled at the next change of any command or setting. Its callbacks must not block.</summary>
    public CancellationToken Changed => Volatile.Read(ref _changed).Token;

    public bool HasRead => Stored is not null;

    /// <summary>What the last read returned, or null before the first.</summary>
    public JobCommands? Stored => Volatile.Read(ref _lastRead.Commands);

    /// <summary>The timestamp at which this node first read the latest resignation.</summary>
    public long ResignationSeenAt => Interlocked.Read(ref _resignationSeenAt);

    /// <inheritdoc cref="KnownCommands.For"/>
    public Commands For(WorkDefinition definition, string? key = null, bool existed = true)
    {
        lock (_gate)
            return _known[definition.Name].For(key, existed) with { ReadAt = HasRead ? _lastRead.StartedAt : null };
    }

    /// <summary>Returns whether this build has work of that name.</summary>
    public bool Has(string name) => _known.ContainsKey(name);

    /// <summary>Returns the latest known order of a job's pauses and ID of its other commands, or zeros.</summary>
    public (long Pause, long Request) HighestOf(string job)
    {
        lock (_gate)
            return _known.GetValueOrDefault(job)?.Highest ?? default;
    }

    /// <inheritdoc cref="KnownCommands.WasEverPartitioned"/>
    public bool WasEverPartitioned(string name)
    {
        lock (_gate)
            return _known[name].WasEverPartitioned;
    }

    public MissReports MissReportsOf(WorkDefinition definition)
    {
        lock (_gate)
            return _known[definition.Name].MissReports ??= new(store, definition.Name);
    }

    /// <summary>Sets <see cref="Commands.OtherKind"/> for the job's schedulers.</summary>
    public void SetOtherKind(WorkDefinition definition, OtherKind? other)
    {
        lock (_gate)
            _known[definition.Name].OtherKind = other;
    }

    /// <inheritdoc cref="KnownCommands.Remember"/>
    public void Remember(WorkDefinition definition, JobControlRecord applied, bool isLeader)
    {
        bool hasChanged;
        lock (_gate)
            hasChanged = _known[definition.Name].Remember(applied, isLeader);
        if (hasChanged)
            NotifyChanged();
    }

    /// <summary>Lists partitioned work with the commands, where the page and nodes of other builds find it.</summary>
    public void Register(WorkDefinition definition, CancellationToken stopping)
    {
        lock (_gate)
        {
            if (_known[definition.Name].IsRegistered)
                return;
            _known[definition.Name].IsRegistered = true;
        }

        _ = WriteBackAsync(stopping);
    }

    /// <summary>Disabled partitions have no owner that could record it, so the next poll stores it here.</summary>
    public void SetDisabledEverywhere(WorkDefinition definition, bool isDisabled)
    {
        lock (_gate)
            _known[definition.Name].SetDisabledEverywhere(isDisabled, jobClock.GetUtcNow());
    }

    /// <summary>Stores that a term was resigned, for the partitions of all nodes.</summary>
    public Task WriteResignationAsync(long term, CancellationToken cancellationToken) =>
        store.WriteAsync((_, _) => [JobCommands.ToResignationEntry(term)], cancellationToken);

    /// <summary>Stores what <see cref="JobCommands.PredecessorOf"/> returns.</summary>
    public Task WritePredecessorAsync(string service, string predecessor, CancellationToken cancellationToken) =>
        store.WriteAsync((_, _) => [JobCommands.ToPredecessorEntry(service, predecessor)], cancellationToken);

    /// <summary>Wakes all schedulers and supervisors of this node.</summary>
    public void WakeSchedulers() => Interlocked.Exchange(ref _changed, new()).Cancel();

    /// <summary>Wakes the schedulers, and logs the commands that have changed.</summary>
    public void NotifyChanged()
    {
        WakeSchedulers();
        List<(string Job, Action<ILogger, string, string> Log)> changes;
        lock (_gate)
            changes = [.. _known.SelectMany(known => known.Value.TakeChanges().Select(log => (known.Key, log)))];
        // The application's logger may block, so it is called outside the lock.
        changes.ForEach(change => change.Log(context.Logger, context.Election, change.Job));
    }

    /// <summary>Polls the store until the token is canceled. Concurrent callers share their reads.</summary>
    public async Task PollAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var dueAt = Interlocked.Read(ref _nextReadAt);
            if (context.Clock.GetTimestamp() < dueAt)
                await context.Clock.PauseAsync(context.Clock.Until(dueAt).ForTimer(), stopping);
            else if (await TryReadAsync(stopping))
                _ = WriteBackAsync(stopping);
        }
    }

    /// <summary>Reads the commands for any number of concurrent callers.</summary>
    public Task<bool> RefreshAsync() => _refresh.JoinAsync(() => TryReadAsync(CancellationToken.None));

    public async Task<bool> TryReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            await ReadAsync(cancellationToken);
            _failures = 0;
            return true;
        }
        catch (Exception exception)
        {
            // The candidate reports an outage of the whole store, and a canceled read is not a failure.
            var affectsOnlyCommands = context.Health.Error is null && !cancellationToken.IsCancellationRequested;
            if (affectsOnlyCommands && Interlocked.Increment(ref _failures) == FailuresBeforeWarning)
            {
                var reason = exception is StoreUnavailableException ? exception.Message : exception.GetType().Name;
                ControlLog.CommandsUnreadable(context.Logger, context.Election, store.Election, reason);
            }

            return false;
        }
    }

    public async Task ReadAsync(CancellationToken cancellationToken)
    {
        // The rest of the retry period is left for the read, so that a command takes effect within one period.
        Interlocked.Exchange(ref _nextReadAt, context.Clock.After(context.Times.RetryPeriod * 0.75));
        var number = Interlocked.Increment(ref _reads);
        var startedAt = jobClock.GetUtcNow();
        // Otherwise the store's client would start a trace for every poll.
        using var untraced = context.Telemetry.StartUntracedWait();
        var stored = await store.ReadAsync(cancellationToken);
        var hasChanged = !HasRead;
        lock (_gate)
        {
            if (number < _lastRead.Number)
                return;
            foreach (var known in _known.Values)
                hasChanged |= known.Merge(stored, _lastRead.StartedAt);
            _lastRead = (number, startedAt, stored);
            if (stored.ResignedTerm > _resignedTerm)
            {
                _resignedTerm = stored.ResignedTerm;
                Interlocked.Exchange(ref _resignationSeenAt, context.Clock.GetTimestamp());
            }
        }

        if (hasChanged)
            NotifyChanged();
    }

    /// <summary>Writes the known commands that the last read lacked, unless such a write is in progress.</summary>
    private async Task WriteBackAsync(CancellationToken stopping)
    {
        if (Volatile.Read(ref _lastRead.Commands) is not { } stored || FindMissing(stored).Count == 0)
            return;

        var isAlreadyWriting = Interlocked.Exchange(ref _isWriting, 1) == 1;
        if (isAlreadyWriting)
            return;

        try
        {
            await store.WriteAsync((_, current) => FindMissing(current), stopping);
        }
        catch (Exception)
        {
            // The next poll tries again, and the candidate reports an outage.
        }

        Volatile.Write(ref _isWriting, 0);
    }

    private List<(string Key, string Value)> FindMissing(JobCommands stored)
    {
        lock (_gate)
            return [.. _known.Values.SelectMany(known => known.FindMissing(stored))];
    }
}
