using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Hosting;

public sealed class NameConfigurationTests : SimulatedHostTests
{
    [Theory]
    [InlineData("web-shop", "web_shop", true)]
    [InlineData("eu.web-shop", "EU_WEB_SHOP", true)]
    [InlineData("eu.web-shop", "eu.web_shop", true)]
    [InlineData("web_shop", "web-shop", false)]
    [InlineData("web-shop", "web.shop", false)]
    [InlineData("web-shop", "web_shops", false)]
    public void Only_an_underscore_in_a_key_matches_a_hyphen_or_a_dot(string election, string key, bool matches) =>
        Assert.Equal(matches, Bind(ConfiguredReplica.Of($"{key}:Standby=true"), election).Standby);

    [Theory]
    [InlineData(2, "web-shop:Priority=1", "web_shop:Priority=2")]
    [InlineData(2, "web_shop:Priority=1", "web-shop:Priority=2")]
    [InlineData(3, "web-shop:Priority=1", "web_shop:Priority=2", "web-shop:Priority=3")]
    [InlineData(1, "web-shop:Priority=1", "web_shop:Standby=true")]
    [InlineData(1, "web_shop:Priority=1", "Priority=2")]
    [InlineData(1, "web-shop:Priority=1 web_shop:Priority=2")]
    public void The_last_provider_takes_precedence_in_any_spelling(int expected, params string[] providers)
    {
        using var configuration = new ConfigurationManager();
        foreach (var settings in providers)
            configuration.AddConfiguration(ConfiguredReplica.Of(settings.Split(' ')));
        var chained = new ConfigurationBuilder().AddConfiguration(configuration).Build();

        Assert.Equal(expected, Bind(configuration, "web-shop").Priority);
        Assert.Equal(expected, Bind(chained, "web-shop").Priority);
    }

    [Fact]
    public void An_invalid_value_is_reported_with_the_key_as_it_was_written()
    {
        var error = Assert.Throws<OptionsValidationException>(() =>
            Bind(ConfiguredReplica.Of("web_shop:Standby=yes"), "web-shop"));

        Assert.Contains("AspireElection:web_shop:Standby is 'yes'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_with_underscores_is_unknown_only_if_it_matches_no_name()
    {
        var unknown = UnknownKeys.Find(
            ConfiguredReplica.Of(
                "web_shop:Standby=true", "web_shop:Jobs:a_b:Enabled=true", "Jobs:a_b:Enabled=true",
                "web_shop:Standy=true", "Jobs:a_c:Enabled=true"),
            new Dictionary<string, IReadOnlyList<string>> { ["web-shop"] = ["a-b"] });

        Assert.Equal(["AspireElection:Jobs:a_c", "AspireElection:web_shop:Standy"], unknown.Select(key => key.Key));
    }

    [Fact]
    public void A_key_that_is_the_exact_name_of_a_job_configures_no_other_job() => Run(async () =>
    {
        await using var replica = await ConfiguredReplica.Create(
            election => election
                .AddJob("a-b", JobSchedule.Manual, () => { })
                .AddJob("a_b", JobSchedule.Manual, () => { })
                .AddJob("c-d", JobSchedule.Manual, () => { }),
            "Jobs:a_b:Schedule=5s", "Jobs:c_d:Schedule=6s").StartAsync();

        var schedules = (await replica.Node.GetJobsAsync()).ToDictionary(job => job.Job, job => job.Schedule);

        Assert.Equal(("manual", "every 5s", "every 6s"), (schedules["a-b"], schedules["a_b"], schedules["c-d"]));
    });

    [Fact]
    public void A_key_that_is_the_exact_name_of_an_election_configures_no_other_election() => Run(async () =>
    {
        await using var replica = new Replica(
            "a",
            Store,
            election => election.AddJob("job", JobSchedule.Manual, () => { }).Services
                .AddSingleton<IConfiguration>(ConfiguredReplica.Of("a_b:Standby=true", "a_b:Jobs:job:Schedule=5s"))
                .AddElection("a_b", options => options.WarmUp = false).UseStore(Store),
            election: "a-b");
        await replica.StartAsync();

        Assert.Equal((false, true), (replica.Node.Standby, replica.Host.GetElection("a_b").Standby));
        Assert.Equal("manual", Assert.Single(await replica.Node.GetJobsAsync()).Schedule);
    });

    private static ElectionOptions Bind(IConfiguration configuration, string election)
    {
        var services = new ServiceCollection().AddSingleton(configuration);
        services.AddElection(election);
        using var provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptionsMonitor<ElectionOptions>>().Get(election);
    }
}
