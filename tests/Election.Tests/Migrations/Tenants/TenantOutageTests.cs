using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>A build that has succeeded, while a tenant, the source or the store fails, or its node stops.</summary>
public sealed class TenantOutageTests : TenantTests
{
    [Fact]
    public void An_outage_of_a_tenants_server_keeps_its_record() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await using var first = await Create("first", schema: 1).StartAsync();
        await using var second = await Create("second", schema: 1).StartAsync();
        Tenants.Down.Add("acme");
        await Assert.ThrowsAsync<InvalidOperationException>(() => second.Node.EnsureMigratedAsync("acme"));
        await second.Host.StopAsync();
        Tenants.Opened.Clear();

        await using var restarted = await Create("third", schema: 1).StartAsync();

        Assert.Empty(Tenants.Opened);
    });

    [Fact]
    public void A_restart_does_not_wait_for_a_tenant_that_fails_slowly() => Run(async () =>
    {
        Tenants.SignUp("acme", "large");
        Tenants.Broken.Add("large");
        Tenants.Durations["large"] = LongTime;
        await using (var first = await Create("first", schema: 1, maxBroken: 1).StartAsync())
            await first.Host.StopAsync();

        await using var second = Create("second", schema: 1, maxBroken: 1);
        await second.StartAsync().WaitAsync(TimeSpan.FromSeconds(5), World.Clock);

        await Poll.UntilAsync(
            async () => (await CheckHealthAsync(second)).Status == HealthStatus.Degraded, "the health is Degraded");
        Tenants.Broken.Clear();
        await Poll.UntilAsync(() => Tenants.Schemas.ContainsKey("large"), "a retry succeeds", within: LongTime * 3);
    });

    [Fact]
    public void A_restart_starts_whatever_error_the_source_throws() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await DeployAsync(schema: 1);
        Tenants.SourceError = new HttpRequestException("503");

        await using var replica = Create("one", schema: 1);
        await replica.StartAsync().WaitAsync(TimeSpan.FromSeconds(5), World.Clock);

        await replica.UntilLoggedAsync("the source of the tenants of schema failed");
    });

    [Fact]
    public void A_tenant_that_returns_from_an_outage_is_served_while_the_store_is_still_down() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await DeployAsync(schema: 1);
        var store = new InterceptedStore(Store);
        await using var replica = await Create("one", e => Tenants.AddStep(e, schema: 1), store: store).StartAsync();
        store.Failure = new StoreUnavailableException("It is down.");
        Tenants.Down.Add("acme");
        var call = replica.Node.EnsureMigratedAsync("acme");
        await Assert.ThrowsAsync<InvalidOperationException>(() => call.WaitAsync(LongTime, World.Clock));

        Tenants.Down.Clear();
        await World.DelayAsync(TimeSpan.FromSeconds(5));

        await replica.Node.EnsureMigratedAsync("acme").WaitAsync(TimeSpan.FromSeconds(1), World.Clock);
    });

    [Fact]
    public void A_request_during_the_shutdown_is_served_if_its_tenant_has_a_record() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await DeployAsync(schema: 1);
        await using var replica = await Create("one", schema: 1).LeadAsync();

        await replica.Host.StopAsync();

        await replica.Node.EnsureMigratedAsync("acme");
        Tenants.SignUp("late");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => replica.Node.EnsureMigratedAsync("late"));
    });

    [Fact]
    public void A_replaced_database_loses_the_record_of_a_build_that_was_rolled_back() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await DeployAsync(schema: 1);
        await DeployAsync(schema: 2);
        Tenants.Schemas.Remove("acme");
        await using (var old = await Create("old", schema: 1).StartAsync())
            await old.Node.EnsureMigratedAsync("acme");

        await using var next = await Create("new", schema: 2).StartAsync();

        Assert.Equal(2, Tenants.Schemas["acme"]);
    });
}
