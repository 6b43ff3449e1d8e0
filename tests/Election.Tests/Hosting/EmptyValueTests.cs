using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Hosting;

public sealed class EmptyValueTests : SimulatedHostTests
{
    [Theory]
    [InlineData(true, "Standby=true", "Standby=")]
    [InlineData(true, "Standby=true", "Standby= ", "Standby=")]
    [InlineData(true, "Standby=false", "Standby=true", "Standby=")]
    [InlineData(false, "Standby=true", "Standby=false", "Standby=")]
    [InlineData(true, "web-shop:Standby=true", "Standby=false", "web-shop:Standby=")]
    [InlineData(true, "web-shop:Standby=true", "web_shop:Standby=")]
    [InlineData(false, "Standby=", "web-shop:Standby=")]
    public void The_last_value_that_is_not_empty_applies(bool expected, params string[] providers) => Run(async () =>
    {
        await using var replica = await Create(Layer(providers)).StartAsync();

        Assert.Equal(expected, replica.Node.Standby);
    });

    [Fact]
    public void An_empty_value_neither_enables_a_job_nor_restores_its_schedule() => Run(async () =>
    {
        var configuration =
            Layer("Jobs:job:Enabled=false", "Jobs:job:Schedule=5s", "Jobs:job:Enabled=", "Jobs:job:Schedule=");
        await using var replica = await Create(configuration).LeadAsync();

        await Poll.UntilAsync(
            async () => (await replica.StateAsync("job"))?.Status == LeaderJobStatus.Disabled, "the job is disabled");

        Assert.Equal("every 5s", Assert.Single(await replica.Node.GetJobsAsync()).Schedule);
    });

    [Fact]
    public void A_value_that_is_reloaded_behind_an_empty_one_applies() => Run(async () =>
    {
        var configuration = Layer("Standby=false", "Standby=");
        await using var replica = await Create(configuration).LeadAsync();

        configuration.Providers.First().Set("AspireElection:Standby", "true");
        configuration.Reload();

        Assert.True(replica.Node.Standby);
    });

    [Fact]
    public void A_section_can_be_the_configuration_of_the_host() => Run(async () =>
    {
        var root = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Tenant:AspireElection:Standby", "true")])
            .Build();
        await using var replica = await Create(root.GetSection("Tenant")).StartAsync();

        Assert.True(replica.Node.Standby);
    });

    private static ConfigurationRoot Layer(params string[] providers) =>
        new([.. providers.SelectMany(setting => ConfiguredReplica.Of(setting).Providers)]);

    private Replica Create(IConfiguration configuration) => new(
        "a",
        Store,
        election => election.AddJob("job", JobSchedule.Manual, () => { }).Services.AddSingleton(configuration),
        election: "web-shop");
}
