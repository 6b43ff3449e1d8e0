using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Hosting;

/// <summary>
/// Creates the <see cref="WorkReport"/> of one election. It reads the store in the background, because the AppHost's
/// next request waits for the response. Not thread-safe.
/// </summary>
internal sealed class WorkReporter(Candidate node, WorkloadController controller, RunQueue runs)
{
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(300);

    private readonly JobReports _reports = new(node);
    private Task _reading = Task.CompletedTask;
    private long _readAt = long.MinValue;
    private bool _hasMigrated;
    private volatile JobRows? _rows;
    private volatile string? _error;

    private TimeProvider Clock => node.Context.Clock;

    /// <summary>Makes the next report read the store.</summary>
    public void Invalidate() => _readAt = long.MinValue;

    /// <summary>Returns why the migrations of this build are not known to have succeeded, or null.</summary>
    public string? CheckMigrations()
    {
        // Preparing the work would create the application's jobs, which may need the migrations of another election.
        if (!controller.IsPrepared)
            return $"The election '{node.Election}' has not started.";
        if (controller.Workload.Migrator is not { } migrator)
            return null;

        // A new leader checks the database again, which must not hold back a resource that starts later.
        _hasMigrated |= migrator.IsReady;
        if (_hasMigrated || !migrator.MayMigrate)
            return null;

        return $"The migrations of '{node.Election}' " +
            (migrator.LastError is { } error ? $"failed: {JobReports.Line(error)}" : "have not succeeded yet.");
    }

    public async Task<WorkReport> CreateAsync(bool withRows)
    {
        var ended = runs.Take();
        if (!withRows || !controller.IsPrepared)
            (_rows, _error, _readAt) = (null, null, long.MinValue);
        else if (_reading.IsCompleted && (ended.Count > 0 || Clock.GetTimestamp() >= _readAt))
            await (_reading = ReadAsync()).CompletesWithinAsync(MaxWait, Clock);
        // Only the replica that reports the rows keeps reading the store.
        var rows = _rows;
        var own = controller.Workload.Monitor?.GetStandings() ?? [];
        var problems =
            from standing in own.Concat(rows?.Stored ?? [])
            from problem in standing.Problems
            where withRows || !problem.IsInStore
            group problem.SteadyText by standing.Job into texts
            select (texts.Key, JobReports.Line(string.Join(' ', texts))!);
        return new(problems.Take(WorkReport.MaxRows).ToDictionary(), ended)
        {
            Jobs = rows?.Jobs,
            OwnWork = controller.IsPrepared ? ListOwnWork() : null,
            StoreError =
                node.Context.Health.IsStarved ? StoreHealth.StarvedPool : JobReports.Line(node.StoreError ?? _error),
            AreMigrationsFailing = controller.Workload.MigrationFailure is not null,
            IsObserver = node.Context.Node.IsObserver,
        };
    }

    private List<string> ListOwnWork() =>
    [
        .. controller.Workload.All.Where(work => !work.Override.IsDisabled).Select(work => work.Name)
            .Order(StringComparer.Ordinal)
            .Take(WorkReport.MaxRows),
    ];

    private async Task ReadAsync()
    {
        _readAt = Clock.After(ReadInterval);
        using var untraced = Untraced.Start("report");
        using var limit = new CancellationTokenSource(RequestTimeout.Max, Clock);
        try
        {
            var standings = controller.Workload.Monitor?.RefreshAsync() ?? Task.CompletedTask;
            _rows = await _reports.ReadAsync(controller.Workload, limit.Token).AbandonOn(limit.Token);
            _error = null;
            await standings;
        }
        catch (Exception exception)
        {
            _rows = null;
            _error = node.Context.Health.Describe(exception);
        }
    }
}
