using System.Collections.Immutable;

namespace AspireElection.Jobs;

/// <summary>
/// Controls which work may run on a candidate that <see cref="Candidate.WaitForJobAsync"/> started before its host.
/// </summary>
internal sealed class JobAdmission(CommandFeed commands)
{
    private volatile TaskCompletionSource? _all;
    private ImmutableHashSet<string> _jobs = [];

    /// <summary>Completes when all leader work is allowed to run.</summary>
    public Task AllAdmitted => _all?.Task ?? Task.CompletedTask;

    /// <summary>Whether a job is admitted now. Later admissions do not change the function's results.</summary>
    public Func<string, bool> Current => AllAdmitted.IsCompleted ? static _ => true : Volatile.Read(ref _jobs).Contains;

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
