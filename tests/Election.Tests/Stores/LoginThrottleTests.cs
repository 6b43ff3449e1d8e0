using AspireElection.Stores;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Stores;

public sealed class LoginThrottleTests
{
    [Fact]
    public async Task Two_refused_sources_share_one_login_per_retry_period_and_neither_is_starved()
    {
        var clock = new FakeTimeProvider();
        var throttle = new LoginThrottle(error => error is UnauthorizedAccessException, clock);
        var logins = new Dictionary<string, int> { ["pool"] = 0, ["session"] = 0 };

        for (var second = 0; second < 60; second++)
        {
            await LogInAsync("pool");
            await LogInAsync("session");
            clock.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.InRange(logins.Values.Sum(), 1, 30);
        Assert.All(logins, source => Assert.InRange(source.Value, 6, 30));

        Task LogInAsync(string source) => Assert.ThrowsAsync<UnauthorizedAccessException>(() => throttle.RunAsync(
            () =>
            {
                logins[source]++;
                return Task.FromException<bool>(new UnauthorizedAccessException());
            },
            source));
    }
}
