using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Hosting;

/// <summary>Settings are written as environment variables, for the election <c>web-shop</c> and its job.</summary>
public sealed class MisspelledKeyTests : SimulatedHostTests
{
    private const string Root = "AspireElection";

    [Theory]
    [InlineData("__Standy", "Did you mean 'Standby'?")]
    [InlineData("___Standby", "Did you mean 'Standby'?")]
    [InlineData("__web_shop__lease", "Did you mean 'LeaseDuration'?")]
    [InlineData("__web-shop__Password", "Known here: NodeId, ")]
    [InlineData("__web_shop", "Known here: NodeId, ")]
    [InlineData("__Jobs", "Known here: NodeId, ")]
    [InlineData("__Jobs__clean_up__Enable", "Did you mean 'Enabled'?")]
    [InlineData("__web_shop__Jobs__clean-up__Shedule", "Did you mean 'Schedule'?")]
    [InlineData("__Jobs__clean-up", $"Set '{Root}:Jobs:clean-up:Schedule' or")]
    [InlineData("_Standby", $"'{Root}__Standby'")]
    [InlineData("_LEASEDURATION", $"'{Root}__LeaseDuration'")]
    [InlineData("_web_shop_Standby", $"'{Root}__web_shop__Standby'")]
    [InlineData("_web-shop__Standby", $"'{Root}__web_shop__Standby'")]
    [InlineData("__web_shop_Standby", $"'{Root}__web_shop__Standby'")]
    [InlineData("_Jobs_clean_up_Enabled", $"'{Root}__Jobs__clean_up__Enabled'")]
    [InlineData("__Jobs_clean-up__Enabled", $"'{Root}__Jobs__clean_up__Enabled'")]
    [InlineData("__Jobs__clean_up_Schedule", $"'{Root}__Jobs__clean_up__Schedule'")]
    [InlineData("__web_shop_Jobs__clean-up__Enabled", $"'{Root}__web_shop__Jobs__clean_up__Enabled'")]
    public void A_misspelled_key_fails_the_start_with_advice_and_without_its_value(string variable, string advice) =>
        Run(async () =>
        {
            await using var replica = Create($"{variable}=hunter2");

            var error = await Assert.ThrowsAsync<OptionsValidationException>(replica.StartAsync);

            var failure = Assert.Single(error.Failures);
            Assert.Contains($"'{KeyOf(variable)}'", failure, StringComparison.OrdinalIgnoreCase);
            Assert.Contains(advice, failure, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", error.ToString(), StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("web_shpo")]
    [InlineData("web_shops")]
    [InlineData("web_sop")]
    [InlineData("wep_shop")]
    [InlineData("WebShop")]
    [InlineData("web.shop")]
    [InlineData("web_shpo", "__Standby=false")]
    [InlineData("web_shpo", "__web_shop__Standby=")]
    [InlineData("web_shpo", "__web_shpo__Standby=")]
    public void Standby_for_nearly_this_election_fails_the_start(string name, params string[] others) => Run(async () =>
    {
        await using var replica = Create([$"__{name}__Standby=True", .. others]);

        var error = await Assert.ThrowsAsync<OptionsValidationException>(replica.StartAsync);

        Assert.Equal(
            $"election 'web-shop': the configuration key '{Root}:{name}:Standby' has a value, but is unknown; " +
            $"correct or remove it. Did you mean 'web-shop'? If '{name}' is another election, set " +
            $"'{Root}:web-shop:Standby' to false.",
            Assert.Single(error.Failures));
    });

    [Theory]
    [InlineData("__Standy=", "_Standby=", "__web_shop__Standy= ", "__Jobs__clean_up__Enable=")]
    [InlineData("__billing__Standby=true", "__billing__Unknown=1", "_billing_Standby=true")]
    [InlineData("__web_ship_eu__Standby=true", "__web_chat__Standby=true")]
    [InlineData("__web_shops__Standby=false", "__web_shops__Priority=1")]
    [InlineData("__web_shops__Standby=true", "__web_shop__Standby=false")]
    [InlineData("__Jobs__removed__Enabled=false", "__web_shop__Jobs__clean_ups__Unknown=1", "__Jobs__removed=1")]
    [InlineData("__Later__Option=1", "__web_shop__Later__Option=1", "__Jobs__clean_up__Later__Option=1")]
    [InlineData("_SERVICE_HOST=10.0.0.1", "_PORT=80", "Demo__Standby=true")]
    public void Empty_values_and_the_sections_of_other_applications_and_builds_let_the_node_lead(
        params string[] variables) => Run(async () =>
    {
        await using var replica = await Create(variables).LeadAsync();
    });

    [Theory]
    [InlineData("//")]
    [InlineData("//Standby")]
    [InlineData("//web-shop__Standby")]
    [InlineData("// see https://wiki")]
    [InlineData("#")]
    [InlineData("_comment")]
    [InlineData("_Comment2")]
    [InlineData("$comment")]
    public void A_comment_in_any_section_neither_fails_the_start_nor_is_logged(string key) => Run(async () =>
    {
        string[] sections = ["", "__web_shop", "__Jobs", "__Jobs__clean_up", "__web_shop__Jobs__clean_up"];

        await using var replica = await Create([.. sections.Select(section => $"{section}__{key}=true")]).LeadAsync();
        replica.Reload("Priority=1");

        Assert.DoesNotContain(replica.Log, line => line.Contains($"'{Root}:", StringComparison.Ordinal));
    });

    [Fact]
    public void Standby_for_all_elections_and_for_a_similar_one_starts_the_node_on_standby() => Run(async () =>
    {
        await using var replica = await Create("__Standby=true", "__web_shops__Standby=true").StartAsync();

        Assert.True(replica.Node.Standby);
    });

    [Fact]
    public void A_similar_election_of_the_same_host_can_be_on_standby() => Run(async () =>
    {
        await using var replica = await Create(
            election => election.Services.AddElection("web-shops", options => options.WarmUp = false).UseStore(Store),
            "__web_shops__Standby=true").LeadAsync();

        Assert.True(replica.Host.GetElection("web-shops").Standby);
    });

    [Fact]
    public void An_election_named_jobs_can_set_an_option_that_is_also_the_name_of_a_job() => Run(async () =>
    {
        await using var replica = await Create(
            election => election.Services.AddElection("jobs").UseStore(Store)
                .AddJob("warmup", JobSchedule.Manual, () => { }),
            "__jobs__WarmUp=false", "__jobs__Priority=1", "__Jobs__clean_up__Enabled=true").LeadAsync();
    });

    [Fact]
    public void All_misspelled_keys_are_reported_together() => Run(async () =>
    {
        await using var replica = Create("__Standy=true", "_Standby=true", "__Jobs__clean_up__Enable=false");

        var error = await Assert.ThrowsAsync<OptionsValidationException>(replica.StartAsync);

        Assert.Equal(3, error.Failures.Count());
    });

    [Fact]
    public void A_misspelled_key_fails_a_wait_before_the_start_and_nothing_is_migrated() => Run(async () =>
    {
        var hasMigrated = false;
        await using var replica = Create(election => election.AddStep(() => hasMigrated = true), "__Standy=true");

        await Assert.ThrowsAsync<OptionsValidationException>(() => replica.WaitForAsync());

        Assert.False(hasMigrated);
    });

    [Theory]
    [InlineData("__Standy")]
    [InlineData("_Standby")]
    [InlineData("__web_shpo__Standby")]
    [InlineData("__Jobs__clean_up__Enable")]
    public void A_reload_logs_a_misspelled_key_once_and_applies_the_known_ones(string variable) => Run(async () =>
    {
        await using var replica = await Create("__Priority=1").LeadAsync();
        replica.Host.Services.GetRequiredService<IConfiguration>()[KeyOf(variable)] = "true";

        replica.Reload("Jobs:clean-up:Schedule=5s");
        replica.Reload("Standby=true");

        Assert.True(replica.Node.Standby);
        Assert.Equal("every 5s", Assert.Single(await replica.Node.GetJobsAsync()).Schedule);
        Assert.EndsWith(
            "The next start will fail.",
            Assert.Single(replica.Log, line => line.Contains($"'{KeyOf(variable)}'", StringComparison.Ordinal)),
            StringComparison.Ordinal);
    });

    private static string KeyOf(string variable) => Root + variable.Replace("__", ":", StringComparison.Ordinal);

    private Replica Create(params string[] variables) => Create(_ => { }, variables);

    private Replica Create(Action<ElectionBuilder> add, params string[] variables)
    {
        var configuration = new ConfigurationBuilder();
        foreach (var parts in variables.Select(variable => variable.Split('=', 2)))
            configuration.AddInMemoryCollection([new(KeyOf(parts[0]), parts[1])]);

        return new Replica(
            "a",
            Store,
            election =>
            {
                election.Services.AddSingleton<IConfiguration>(configuration.Build());
                add(election.AddJob("clean-up", JobSchedule.Manual, () => { }));
            },
            election: "web-shop");
    }
}
