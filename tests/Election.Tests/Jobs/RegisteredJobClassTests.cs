using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests job classes that the application also registers as services.</summary>
public sealed class RegisteredJobClassTests
{
    private const string Address = "http://prices.invalid/";
    private const string NoAddress = "no address";
    private const string Advice = "AddLeaderJob(services => services.GetRequiredService<T>())";

    private readonly Journal _journal = new();
    private readonly TestElection _test = new();

    [Theory]
    [InlineData("typed client", 1)]
    [InlineData("factory", 1)]
    [InlineData("instance", 1)]
    [InlineData("class", 0)]
    [InlineData("keyed factory", 0)]
    [InlineData("factory, then class", 0)]
    [InlineData("none", 0)]
    public async Task A_job_is_created_by_its_constructor_with_a_warning_if_its_registration_does_more(
        string registration, int warnings)
    {
        await using var replica = await RunTwiceAsync(registration, election => election.AddLeaderJob<PriceImport>());

        Assert.Equal([NoAddress, NoAddress], _journal.Lines);
        var logged = replica.Log.Where(IsWarning).ToList();
        Assert.Equal(warnings, logged.Count);
        Assert.All(logged, line => Assert.Contains(nameof(PriceImport), line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_job_that_a_factory_resolves_gets_its_typed_client_without_a_warning()
    {
        await using var replica = await RunTwiceAsync(
            "typed client", election => election.AddLeaderJob(services => services.GetRequiredService<PriceImport>()));

        Assert.Equal([Address, Address], _journal.Lines);
        Assert.DoesNotContain(replica.Log, IsWarning);
    }

    private static bool IsWarning(string line) => line.Contains(Advice, StringComparison.Ordinal);

    private async Task<Replica> RunTwiceAsync(string registration, Action<ElectionBuilder> addJob)
    {
        var replica = await new Replica("a", _test, election =>
        {
            addJob(election);
            election.Services.AddSingleton(_journal).AddHttpClient();
            Register(election.Services, registration);
        }).StartAsync();
        await _test.LeadAsync(replica.Node);
        await _test.RunJobAsync(replica.Node, "prices");
        await _test.RunJobAsync(replica.Node, "prices");
        return replica;
    }

    private IServiceCollection Register(IServiceCollection services, string registration) => registration switch
    {
        "typed client" => services.AddHttpClient<PriceImport>(client => client.BaseAddress = new(Address)).Services,
        "factory" => services.AddTransient(_ => CreateConfiguredJob()),
        "instance" => services.AddSingleton(CreateConfiguredJob()),
        "class" => services.AddTransient<PriceImport>(),
        "keyed factory" => services.AddKeyedTransient("other", (_, _) => CreateConfiguredJob()),
        "factory, then class" => services.AddTransient(_ => CreateConfiguredJob()).AddTransient<PriceImport>(),
        _ => services,
    };

    private PriceImport CreateConfiguredJob() => new(new HttpClient { BaseAddress = new(Address) }, _journal);

    private sealed class PriceImport(HttpClient client, Journal journal) : ILeaderJob
    {
        public string Name => "prices";

        public JobSchedule Schedule => JobSchedule.Manual;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            journal.Write(client.BaseAddress?.AbsoluteUri ?? NoAddress);
            return Task.FromResult(JobOutcome.Done);
        }
    }
}
