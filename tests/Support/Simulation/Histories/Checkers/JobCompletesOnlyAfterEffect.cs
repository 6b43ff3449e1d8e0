using AspireElection.Jobs;

namespace AspireElection.Tests.Histories;

/// <summary>
/// A run-once job is recorded as done only after one of its runs took effect. Otherwise the job would be lost, because
/// no leader repeats it.
/// </summary>
internal sealed class JobCompletesOnlyAfterEffect : Checker
{
    private bool _hasTakenEffect;

    public JobCompletesOnlyAfterEffect(History history)
        : base(history) =>
            history.Register.Accepted += (_, operation) => _hasTakenEffect |= operation == LeaderWork.Effect;

    public override void OnLedgerWrite(Term term, string key, string value)
    {
        if (!_hasTakenEffect &&
            JobState.FromJson(value) is { Job: LeaderWork.RunOnceJob, DoneVersion: LeaderWork.Version })
            Fail($"{LeaderWork.RunOnceJob} was recorded as done in term {term.Token}, but no run of it took effect");
    }
}
