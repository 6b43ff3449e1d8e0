using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Tests.Histories;
using AspireElection.Timing;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>A migration step that applies one change to the model database, in one transaction.</summary>
internal sealed class ModelStep(Rollout rollout, RolloutProcess process, Change change, SeededRandom random)
    : IMigrationStep
{
    public static readonly TimeSpan QueryTime = TimeSpan.FromMilliseconds(5);

    public Change Change => change;

    public string Name => $"step-{change.Step}";

    public string Version { get; } = $"v{change.Version}.{rollout.Revisions.GetValueOrDefault(change)}";

    public string? VersionedName => change.Kind >= StepKind.Versioned ? $"{change.Kind}{ServiceType}" : null;

    public string? GivenName => IsNamed ? Name : null;

    public IStepTable? Table { get; } = change.Kind == StepKind.Recorded ? new ModelTable(rollout, process) : null;

    public string? SkipReason => null;

    public bool RunsAtEachStart => change.Kind == StepKind.Unchecked;

    /// <summary>The steps after the first share a service type, and so need names.</summary>
    private bool IsNamed => change is { Kind: >= StepKind.Versioned, Step: > 0 };

    private string ServiceType => IsNamed ? "Shop" : "Users";

    public async Task<bool> IsUpToDateAsync(CancellationToken cancellationToken)
    {
        if (change.Kind != StepKind.Checked)
            return true;

        await Task.Delay(QueryTime, process.Host.Clock, cancellationToken);
        return rollout.Database.Has(change);
    }

    public async Task RunAsync(JobContext context, CancellationToken cancellationToken)
    {
        var startedAt = rollout.Now;
        using var running = rollout.Safety.OnStepStarted(process, this, context.Leadership);
        var duration = rollout.Database.Has(change) ? QueryTime : change.Duration;
        await process.Host.Clock.PauseAsync(duration, change.IsCancelable ? cancellationToken : default);
        var isInterrupted = change.IsCancelable && cancellationToken.IsCancellationRequested;
        // Some steps return when they are canceled, which must not count as their success.
        if (isInterrupted && change.Step % 2 != 0)
            throw new OperationCanceledException(cancellationToken);

        if (!isInterrupted && (change.IsBroken || random.NextBool(rollout.Database.FailureRate)))
            throw new InvalidOperationException($"The database rejected {change}.");

        if (VersionedName is not null && cancellationToken.IsCancellationRequested && !context.Leadership.IsTrusted)
            rollout.Safety.OnReturnedWithoutLease(this);

        if (isInterrupted)
            return;

        rollout.Note($"{process} has applied {change}");
        rollout.Database.Apply(change);
        process.LastSuccessStartedAt[change] = startedAt;
        process.HasFinishedWithoutLease = change == process.Build.Changes[^1] && !context.Leadership.IsTrusted;
    }
}
