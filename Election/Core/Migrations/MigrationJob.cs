using System.Security.Cryptography;
using System.Text;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>The <c>migrations</c> job, which runs all migration steps of an election in order.</summary>
internal sealed class MigrationJob(IReadOnlyList<IMigrationStep> steps) : ILeaderJob
{
    public const string JobName = "migrations";

    public string Name => JobName;

    /// <summary>A single step keeps its own version, which is what earlier releases record and compare.</summary>
    public JobSchedule Schedule { get; } = JobSchedule.Once(steps is [var only]
        ? only.Version
        : Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', steps.Select(step => step.Version)))), 0, 16));

    /// <summary><see cref="Migrator"/> handles retries, because it releases the lease between attempts.</summary>
    public JobRetry Retry => JobRetry.Never;

    public string Version => Schedule.Version!;

    /// <summary>Why no step can run in this process, or null.</summary>
    public string? SkipReason => steps.All(step => step.SkipReason is not null) ? steps[0].SkipReason : null;

    /// <summary>
    /// The record that the next run starts from, and whether that run repeats versioned steps that have succeeded.
    /// </summary>
    public (MigrationRecord Record, bool RepeatsAll) NextRun { get; set; }

    /// <summary>True if nothing is pending, false if something is, and null if only a run can show it.</summary>
    public async Task<bool?> IsUpToDateAsync(MigrationRecord record, CancellationToken cancellationToken)
    {
        bool? all = true;
        foreach (var step in steps)
            all &= step.VersionedName is null
                ? await step.IsUpToDateAsync(cancellationToken)
                : HasSucceeded(step, record);
        return all;
    }

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        if (SkipReason is { } reason)
            return JobOutcome.Skipped(reason);
        var (record, repeatsAll) = NextRun;
        var succeeded = record.Steps;
        // The first step checks itself as it runs.
        foreach (var later in steps.Skip(1))
            await later.CheckAsync(steps, stopping);
        foreach (var (index, step) in steps.Index())
        {
            stopping.ThrowIfCancellationRequested();
            if (repeatsAll || step.VersionedName is null || !HasSucceeded(step, record))
                await step.RunAsync(
                    new JobContext(context.Leadership, context.Ledger, progress =>
                        context.ReportAsync((index + progress) / steps.Count)),
                    stopping);
            if (step.VersionedName is null)
                continue;
            // Recorded immediately, so that a later step that fails does not cause this one to be repeated.
            succeeded = JobRecord.Recent([.. succeeded, IdOf(step)]);
            await context.Ledger.WriteAsync(
                context.Term, MigrationRecord.StepsKey, JobRecord.ToJson(succeeded), context.Leadership.Lost);
        }

        return JobOutcome.Done;
    }

    /// <summary>
    /// Earlier releases had one step and recorded only its version. Among several steps, only an unambiguous match
    /// inherits that success.
    /// </summary>
    private bool HasSucceeded(IMigrationStep step, MigrationRecord record) =>
        record.Steps.Contains(IdOf(step)) || (steps.Count == 1
            ? record.Job.Versions.Contains(step.Version)
            : record.Steps.Count == 0 && record.Main.State?.DoneVersion == step.Version &&
                steps.Count(other => other.Version == step.Version) == 1);

    private string IdOf(IMigrationStep step)
    {
        var index = steps.TakeWhile(other => other != step).Count(other => other.VersionedName == step.VersionedName);
        return FormattableString.Invariant($"{step.VersionedName}#{index}:{step.Version}");
    }
}
