using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Testing;

/// <summary>Tests <see cref="TestElection"/>, with which applications test their leader-only work.</summary>
public sealed class TestElectionTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task The_node_chosen_in_a_TestElection_leads_until_the_test_revokes_its_lease()
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        await using var test = new TestElection();
        using var one = await StartAsync(test, "one");
        using var two = await StartAsync(test, "two");
        var (first, second) = (one.GetElection("shop"), two.GetElection("shop"));
        await test.LeadAsync(first, timeout.Token);
        Assert.Equal((true, false), (first.IsLeader, second.IsLeader));
        var firstLeadership = first.Leadership!;

        await test.LeadAsync(second, timeout.Token);
        Assert.Equal((false, true), (first.IsLeader, second.IsLeader));
        Assert.Equal(LossReason.Lost, firstLeadership.EndedBecause);
        Assert.True(second.Leadership!.Token > firstLeadership.Token);

        await test.LoseAsync(second, timeout.Token);
        Assert.Equal((false, false), (first.IsLeader, second.IsLeader));
        await test.LeadAsync(second, timeout.Token);
        Assert.True(second.IsLeader);
    }

    [Fact]
    public async Task RunJobAsync_runs_the_job_on_the_leader_and_returns_its_state()
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        await using var test = new TestElection();
        using var host = await StartAsync(test, "one");
        var node = host.GetElection("shop");
        await Assert.ThrowsAsync<InvalidOperationException>(() => test.RunJobAsync(node, "report", timeout.Token));
        await test.LeadAsync(node, timeout.Token);
        await Assert.ThrowsAsync<InvalidOperationException>(() => test.RunJobAsync(node, "other", timeout.Token));

        var failed = await test.RunJobAsync(node, "report", timeout.Token);
        Assert.Equal(("failed", "no paper"), (failed.State, failed.LastError));
        host.Services.GetRequiredService<Printer>().HasPaper = true;
        var done = await test.RunJobAsync(node, "report", timeout.Token);
        Assert.Equal(("waiting", null), (done.State, done.LastError));
        await node.WaitForJobAsync("report", timeout.Token);
        await Assert.ThrowsAsync<ArgumentException>(() => node.WaitForJobAsync("other", timeout.Token));
    }

    [Fact]
    public async Task A_daily_job_becomes_due_when_the_fake_clock_advances()
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var test = new TestElection(clock);
        using var host = await StartAsync(test, "one");
        var printer = host.Services.GetRequiredService<Printer>();
        printer.HasPaper = true;
        await test.LeadAsync(host.GetElection("shop"), timeout.Token);
        await Wait.UntilAsync(() => printer.Printed == 1, "the job has run");
        // The job's next run is scheduled when its first run completes.
        await host.GetElection("shop").WaitForJobAsync("report", timeout.Token);
        clock.Advance(TimeSpan.FromHours(24));
        await Wait.UntilAsync(
            () =>
            {
                // If the job scheduler created its timer just after the fake clock jumped, the timer fires only when
                // the clock advances again.
                clock.Advance(TimeSpan.FromMilliseconds(100));
                return printer.Printed == 2;
            },
            "the job has run again");
    }

    [Fact]
    public async Task Migrations_run_once_before_the_host_starts_and_not_again_in_a_new_term()
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        await using var test = new TestElection();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped<Printer>();
        var runs = 0;
        builder.AddElection("shop", Node("one")).UseStore(test).AddMigrations<Printer>((_, _) =>
        {
            runs++;
            return Task.CompletedTask;
        });
        using var host = builder.Build();
        var node = host.GetElection("shop");
        var waiting = node.WaitForJobAsync("migrations", timeout.Token);
        await test.LeadAsync(node, timeout.Token);
        await waiting;
        await host.StartAsync(timeout.Token);
        await test.LoseAsync(node, timeout.Token);
        await test.LeadAsync(node, timeout.Token);
        await node.WaitForJobAsync("migrations", timeout.Token);
        Assert.Equal(1, runs);
        await host.StopAsync(timeout.Token);
    }

    private static Action<ElectionOptions> Node(string id) =>
        options => (options.NodeId, options.WarmUp, options.LeaseDuration) = (id, false, TimeSpan.FromMinutes(1));

    private static async Task<IHost> StartAsync(TestElection test, string node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<Printer>();
        builder.AddElection("shop", Node(node)).UseStore(test).AddLeaderJob<Report>();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Printer
    {
        public bool HasPaper { get; set; }

        public int Printed { get; set; }
    }

    private sealed class Report(Printer printer) : ILeaderJob
    {
        public string Name => "report";

        public JobSchedule Schedule { get; } = JobSchedule.Every(TimeSpan.FromHours(24));

        public JobRetry Retry => JobRetry.Never;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            if (!printer.HasPaper)
                throw new InvalidOperationException("no paper");
            printer.Printed++;
            return Task.FromResult(JobOutcome.Done);
        }
    }
}
