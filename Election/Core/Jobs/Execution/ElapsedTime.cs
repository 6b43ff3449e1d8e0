namespace AspireElection.Jobs;

/// <summary>
/// The time since an event, by whichever of a term's two clocks has advanced more. They differ only in a test that
/// controls the clock of the jobs.
/// </summary>
internal sealed class ElapsedTime(TermContext term)
{
    private readonly long _byJobClock = term.Clock.GetTimestamp();
    private readonly long _byElectionClock = term.Election.Clock.GetTimestamp();

    public TimeSpan Value => TimeSpan.FromTicks(Math.Max(
        term.Clock.GetElapsedTime(_byJobClock).Ticks, term.Election.Clock.GetElapsedTime(_byElectionClock).Ticks));
}
