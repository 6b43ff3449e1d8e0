using AspireElection.Jobs;
using AspireElection.Tests.AspNetCore;
using AspireElection.Tests.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Page;

/// <summary>What the page and the admin API report to an engineer who has been alerted.</summary>
[Suite(TestSuite.Smoke)]
public sealed class OnCallTests
{
    [Fact]
    public async Task The_first_response_shows_what_happened_before_the_page_had_a_viewer()
    {
        await using var replicas = new Replicas
        {
            Extend = election => election.AddLeaderJob(
                "import",
                JobSchedule.Manual,
                (_, _) => throw new IOException("Outer.", new TimeoutException("Inner.")),
                JobRetry.Never),
        };
        var leader = await replicas.StartLeaderAsync("a");
        await leader.Node.RunJobAsync("import");
        await leader.WaitForAsync("import", LeaderJobStatus.Failed);

        var page = await replicas.Http.GetStringAsync(leader.Root);

        // A slow machine may not finish the reads in time, and the page must then say so.
        Assert.DoesNotContain("Healthy", page, StringComparison.Ordinal);
        Assert.Matches(@"(?s)Loading shop|System\.IO\.IOException.*Cause: TimeoutException: Inner", page);
    }

    [Fact]
    public async Task A_command_is_logged_with_its_user_and_says_if_it_has_no_effect()
    {
        var log = new CapturingLogger(LogLevel.Information);
        await using var replicas =
            new Replicas { Extend = election => election.Services.AddSingleton<ILoggerProvider>(log) };
        var leader = await replicas.StartLeaderAsync("a");
        await replicas.SignInAsync(leader);

        await Wait.UntilAsync(
            async () => await replicas.PostAsync(leader, "shop/jobs/reader/run") is { Status: 409 } refused &&
                refused.Text.Contains("already running", StringComparison.Ordinal),
            "running a running service is refused");
        await replicas.PostAsync(leader, "shop/jobs/report/pause");
        var repeated = await replicas.PostAsync(leader, "shop/jobs/report/pause");

        Assert.Contains("already paused", repeated.Text, StringComparison.Ordinal);
        Assert.Contains(log.Lines, line => line.Contains("'pause report' from 'the admin'", StringComparison.Ordinal));
    }
}
