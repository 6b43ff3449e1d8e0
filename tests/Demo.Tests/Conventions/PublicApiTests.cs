using AspireElection.Jobs;

namespace AspireElection.Tests.Conventions;

/// <summary>Verifies that applications written against a released version still compile.</summary>
public sealed class PublicApiTests
{
    [Fact]
    public void Setting_a_renamed_option_by_its_old_name_also_sets_it_under_its_new_name()
    {
        var options = new ElectionOptions { Rehearses = false, ReplacesDeadAtOnce = false };
        Assert.Equal((false, false), (options.WarmUp, options.FailoverOnProcessExit));

        var (initial, max) = (TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(7));
        Assert.Equal(
            new JobRetry { MaxRetries = 2, InitialDelay = initial, MaxDelay = max },
            new JobRetry { MostTimes = 2, FirstPause = initial, LongestPause = max });
        Assert.True(new StoreUnavailableException("denied") { RightIsMissing = true }.IsPermissionDenied);
    }
}
