using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs;

public sealed class PauseOrderTests
{
    [Fact]
    public void A_command_replaces_only_an_older_one() => Assert.All([true, false], AssertOrder);

    private static void AssertOrder(bool isPaused)
    {
        var now = DateTimeOffset.UnixEpoch;
        var applied = JobControlRecord.None.Apply(Command(isPaused, sequence: 5), now);

        Assert.Equal(applied, applied.Apply(Command(!isPaused, sequence: 4), now));
        Assert.Equal(!isPaused, applied.Apply(Command(!isPaused, sequence: 6), now).IsPaused);

        Commands Command(bool pauses, long sequence) => new(new(pauses, now, sequence), false, 0, false);
    }
}
