using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>
/// A list of what came due, what started and what was recorded. It throws if that contradicts the reference, and calls
/// nothing in the rules.
/// </summary>
internal abstract record JobOracle
{
    public ValueList<RunFacts> Runs { get; protected init; } = ValueList<RunFacts>.Empty;

    public bool IsPaused { get; protected init; }

    /// <summary>Whether a save was incomplete, so that the store may not know of an attempt.</summary>
    public bool HasLostWrites { get; protected init; }

    public static JobOracle Create(Scenario scenario) => scenario.Schedule.OwesOccurrences
        ? new OwingOracle(scenario.Repeats)
        : new RunOracle(scenario.Repeats, scenario.Schedule);

    public virtual bool HasSucceeded(string version) => false;

    public abstract JobOracle OnDue(DateTimeOffset time, bool isBehindOwnRun);

    /// <summary>A period or an edit may have replaced whatever was open.</summary>
    public virtual JobOracle OnMayBeReplaced() => this;

    public abstract JobOracle OnPaused(bool isPaused);

    public abstract JobOracle OnRequested(DateTimeOffset now);

    public abstract JobOracle OnRetryRequested(DateTimeOffset time, bool isAccepted, JobState stored);

    public abstract JobOracle OnCanceled(DateTimeOffset now, bool isAccepted, JobState stored);

    public virtual JobOracle OnTermStarted(JobSchedule schedule, bool isEdited, DateTimeOffset now) => this;

    public abstract JobOracle OnEarlierReleaseLed();

    public abstract JobOracle OnWritesLost();

    public abstract JobOracle OnStarted(DateTimeOffset time, int attempt, DateTimeOffset now);

    /// <param name="time">The scheduled time of the attempt.</param>
    /// <param name="outcome">Null for a crash.</param>
    /// <param name="isRecorded">Whether the store is certain to show the outcome.</param>
    public abstract JobOracle OnEnded(DateTimeOffset time, RunOutcome? outcome, bool isRecorded);

    /// <summary>Checks the record of a job that is resumed, whose attempts have succeeded, and that is idle.</summary>
    /// <param name="stored">What an application reads.</param>
    /// <param name="isOccurrenceNear">Whether the next occurrence comes before a backoff could end.</param>
    public abstract void CheckSettled(JobState stored, bool isOccurrenceNear);
}
