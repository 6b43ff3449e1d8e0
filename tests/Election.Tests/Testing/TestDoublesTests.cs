extern alias WebApp;

using System.Net;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using NSubstitute;

namespace AspireElection.Tests.Testing;

/// <summary>Tests the recipes with which applications test their own code.</summary>
public sealed class TestDoublesTests
{
    [Fact]
    public async Task A_mocking_library_can_fake_an_election_that_leads()
    {
        var election = Substitute.For<ILeaderElection>();
        election.IsLeader.Returns(true);
        election.Leadership.Returns(new TestLeadership(token: 7).Leadership);
        election.GetJobsAsync().Returns([new JobState { Job = "cleanup", Schedule = "manual", State = "failed" }]);

        foreach (var job in await election.GetJobsAsync())
        {
            if (election is { IsLeader: true, Leadership: { IsTrusted: true, Token: 7 } } &&
                job.Status == LeaderJobStatus.Failed)
                await election.PauseJobAsync(job.Job);
        }

        await election.Received(1).PauseJobAsync("cleanup");
    }

    [Fact]
    public async Task A_test_leadership_provides_a_job_context_with_services_a_ledger_and_progress()
    {
        using var services = new ServiceCollection().AddSingleton("text").BuildServiceProvider();
        var (test, progress) = (new TestLeadership(token: 7, election: "shop"), 0.0);
        var context = test.CreateJobContext(services, value => Task.FromResult(progress = value));

        await context.Ledger.WriteAsync(context.Term, "key", context.Services.GetRequiredService<string>(), default);
        await context.ReportAsync(0.5);

        Assert.Equal(("text", 0.5), ((await test.Ledger.ReadAsync("shop", "", default))["key"], progress));
        Assert.Null(test.CreateJobContext().Services.GetService<string>());
    }

    [Fact]
    public async Task A_test_leadership_cancels_its_tokens_synchronously_in_the_order_of_a_handover()
    {
        var test = new TestLeadership();
        var (held, resigning, lost) = (test.Leadership, test.Leadership.Resigning, test.Leadership.Lost);

        test.BeginResigning();
        Assert.Equal(
            (true, false, true), (resigning.IsCancellationRequested, lost.IsCancellationRequested, held.IsTrusted));
        await held.DisposeAsync();

        Assert.Equal(
            (true, false, LossReason.Resigned), (lost.IsCancellationRequested, held.IsTrusted, held.EndedBecause));
    }

    [Fact]
    public async Task WebApplicationFactory_runs_the_web_sample_on_a_test_election_without_its_server()
    {
        await using var test = new TestElection();
        await using var factory = new WebApplicationFactory<WebApp::Program>().WithWebHostBuilder(host => host
            .UseSetting("contentRoot", AppContext.BaseDirectory)
            .ConfigureTestServices(services => services
                .AddLogging(logging => logging.ClearProviders())
                .AddKeyedSingleton<IElectionStore>("shop", test)));
        using var client = factory.CreateClient();
        var node = factory.Services.GetElection("shop");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.PostAsync("/reindex", null)).StatusCode);
        await test.LeadAsync(node);
        Assert.Equal(HttpStatusCode.OK, (await client.PostAsync("/reindex", null)).StatusCode);
        Assert.True(await test.RunJobAsync(node, "cleanup") is { Runs: 1, LastError: null });
        Assert.Equal("Healthy", await client.GetStringAsync("/health"));
    }
}
