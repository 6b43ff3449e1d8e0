using System.Collections.Immutable;

namespace AspireElection.Jobs;

/// <summary>
/// Controls which work may run on a candidate that <see cref="Candidate.WaitForJobAsync"/> started before its host.
/// </summary>
internal sealed class JobAdmission
{
    private readonly TaskCompletionSource _all = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableHashSet<string> _jobs = [];

    private event Action? Changed;

    /// <summary>Completes when all leader work is allowed to run.</summary>
    public Task AllAdmitted => _all.Task;

    public bool AdmitsAll => _all.Task.IsCompleted;

    public bool Admits(string job) => AdmitsAll || Volatile.Read(ref _jobs).Contains(job);

    public void Admit(IReadOnlyList<string> jobs)
    {
        ImmutableInterlocked.Update(ref _jobs, admitted => admitted.Union(jobs));
        Changed?.Invoke();
    }

    public void AdmitAll()
    {
        if (_all.TrySetResult())
            Changed?.Invoke();
    }

    public IDisposable OnChange(Action listener)
    {
        Changed += listener;
        return new Undo(() => Changed -= listener);
    }
}
