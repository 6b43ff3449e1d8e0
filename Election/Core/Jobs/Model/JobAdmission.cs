using System.Collections.Immutable;

namespace AspireElection.Jobs;

/// <summary>
/// Controls which work may start: on a candidate that <see cref="Candidate.WaitForJobAsync"/> started before its host,
/// and while work under another lease comes first.
/// </summary>
internal sealed class JobAdmission(CommandFeed commands)
{
    private volatile TaskCompletionSource? _all;
    private ImmutableHashSet<string> _jobs = [];

    /// <summary>Completes when all leader work is allowed to run.</summary>
    public Task AllAdmitted => _all?.Task ?? Task.CompletedTask;

    /// <summary>
    /// Whether the work of a name waits for work under another lease. Set before the candidate starts. When a wait
    /// ends, call <see cref="CommandFeed.WakeSchedulers"/>.
    /// </summary>
    public Func<string, bool> IsHeldBack { get; set; } = static _ => false;

    /// <summary>Whether a job may start. Later admissions do not change the function's results.</summary>
    public Func<string, bool> Current
    {
        get
        {
            var admitted = AllAdmitted.IsCompleted ? null : Volatile.Read(ref _jobs);
            return name => admitted?.Contains(name) != false && !IsHeldBack(name);
        }
    }

    /// <summary>Admits no work. Called before the candidate starts.</summary>
    public void Restrict() => _all = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Admit(IReadOnlyList<string> jobs)
    {
        if (ImmutableInterlocked.Update(ref _jobs, admitted => admitted.Union(jobs)) && !AllAdmitted.IsCompleted)
            commands.NotifyChanged();
    }

    public void AdmitAll()
    {
        if (_all?.TrySetResult() == true)
            commands.NotifyChanged();
    }
}
