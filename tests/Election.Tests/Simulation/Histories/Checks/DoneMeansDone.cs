using AspireElection.Jobs;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A run-once job is recorded as done only after one of its runs took effect. Otherwise the job would be lost, because
/// no leader repeats it.
/// </summary>
internal sealed class DoneMeansDone : Checker
{
    private bool _hadItsEffect;

    public DoneMeansDone(History history)
        : base(history) => history.Register.Took += (_, what) => _hadItsEffect |= what == LeaderWork.Effect;

    public override void Recorded(Term term, string key, string value)
    {
        if (!_hadItsEffect && JobState.FromJson(value) is { Job: LeaderWork.Once, DoneVersion: LeaderWork.Version })
            Fail($"{LeaderWork.Once} was recorded as done in term {term.Token}, but no run of it took effect");
    }
}
