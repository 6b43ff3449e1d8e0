using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>Which migrations of tenants wait for each other.</summary>
public sealed class TenantOrderTests : TenantTests
{
    /// <summary>The second step of each tenant.</summary>
    private TenantWorld Views => field ??= new(World.Clock);

    [Fact]
    public void The_steps_of_a_tenant_that_signs_up_on_another_replica_run_in_order() => Run(async () =>
    {
        await using var replica = await CreateWithTwoSteps(maxBroken: 0).StartAsync();
        await World.DelayAsync(TimeSpan.FromSeconds(1));
        Tenants.Durations["acme"] = TimeSpan.FromSeconds(20);

        // The second step's watcher finds the tenant first.
        Tenants.SourceDelay = TimeSpan.FromSeconds(2);
        SignUp("acme");

        await UntilAsync(() => Views.Running.Count > 0, "the second step has begun");
        Assert.Equal(["acme:1"], Tenants.Applied);
    });

    [Fact]
    public void A_later_step_leaves_a_tenant_alone_until_its_broken_step_has_succeeded() => Run(async () =>
    {
        SignUp("acme", "broken");
        Tenants.Broken.Add("broken");
        await using var replica = await CreateWithTwoSteps(maxBroken: 1).StartAsync();
        await World.DelayAsync(LongTime);
        Assert.Equal(["acme:1"], Views.Applied);

        Tenants.Broken.Clear();

        await UntilAsync(() => Views.Applied.Count == 2, "both steps are retried");
    });

    [Fact]
    public void Tenants_that_share_a_database_take_turns() => Run(async () =>
    {
        Tenants.SignUp(Keys(20));
        Tenants.DatabaseOf = key => key is "t01" or "t02" ? key : "shared";

        await using var replica = await Create("one", schema: 1).StartAsync();

        Assert.False(Tenants.HasOverlapped);
        Assert.Equal(["shared:1", "t01:1", "t02:1"], Tenants.Applied.Order());
    });

    private void SignUp(params string[] keys)
    {
        Tenants.SignUp(keys);
        Views.SignUp(keys);
    }

    private Replica CreateWithTwoSteps(int maxBroken) =>
        Create("one", election => Views.AddStep(Tenants.AddStep(election, 1, maxBroken), 1, maxBroken));
}
