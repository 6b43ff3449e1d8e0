using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Migrations.Tenants;

/// <summary>Calls of <see cref="ILeaderElection.EnsureMigratedAsync"/>.</summary>
public sealed class EnsureMigratedTests : TenantTests
{
    [Fact]
    public void Concurrent_calls_on_several_replicas_migrate_once_and_then_return_from_memory() => Run(async () =>
    {
        await using var first = await Create("first", schema: 1).StartAsync();
        await using var second = await Create("second", schema: 1).StartAsync();
        Tenants.SignUp("acme");

        await Task.WhenAll(new[] { first, second, first, second }.Select(async replica =>
        {
            await replica.Node.EnsureMigratedAsync("acme");
            Assert.Equal(1, Tenants.Schemas["acme"]);
        }));

        Assert.Equal(["acme:1"], Tenants.Applied);
        Assert.False(Tenants.HasOverlapped);
        Assert.True(second.Node.EnsureMigratedAsync("acme").IsCompletedSuccessfully);
        Assert.Equal(2, Tenants.Opened.Count);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_call_waits_for_the_earlier_steps_but_not_for_other_tenants(int caller) => Run(async () =>
    {
        Tenants.SignUp(Keys(20));
        foreach (var key in Keys(19))
            Tenants.Durations[key] = TimeSpan.FromHours(1);
        var hasCatalog = false;
        await using var first = await CreateListeningFirst("first").LeadAsync();
        await using var second = await CreateListeningFirst("second").StartAsync();

        await new[] { first, second }[caller].Node.EnsureMigratedAsync("t20").WaitAsync(LongTime, World.Clock);

        Assert.True(hasCatalog);
        Assert.Equal(["t20:1"], Tenants.Applied);

        Replica CreateListeningFirst(string node) => Create(node, election => Tenants.AddStep(
            election.ListenFirst().AddMigrations<IServiceProvider>(async (_, token) =>
            {
                await Task.Delay(TimeSpan.FromSeconds(30), World.Clock, token);
                hasCatalog = true;
            }),
            schema: 1));
    });

    [Fact]
    public void A_call_before_the_hosts_start_migrates_its_tenant() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await using var replica = Create("one", schema: 1);

        await replica.Node.EnsureMigratedAsync("acme");

        Assert.Equal(["acme:1"], Tenants.Applied);
    });

    [Fact]
    public void A_later_step_can_sign_up_a_tenant() => Run(async () =>
    {
        await using var replica = Create("one", election => Tenants.AddStep(election, schema: 1)
            .AddMigrations<ILeaderElection>((node, token) =>
            {
                Tenants.SignUp("demo");
                return node.EnsureMigratedAsync("demo", token);
            }));

        await replica.StartAsync();

        Assert.Equal(["demo:1"], Tenants.Applied);
    });

    [Fact]
    public void A_broken_tenant_throws_its_error_and_requests_do_not_hasten_its_retries() => Run(async () =>
    {
        await using var replica = await Create("one", schema: 1).StartAsync();
        Tenants.SignUp("broken", "fine");
        Tenants.Broken.Add("broken");

        for (var request = 0; request < 300; request++)
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(
                () => replica.Node.EnsureMigratedAsync("broken"));
            Assert.Contains("tenant 'broken': broken has a duplicate row", error.Message, StringComparison.Ordinal);
            Assert.IsType<InvalidDataException>(error.InnerException);
            await World.DelayAsync(TimeSpan.FromMilliseconds(100));
        }

        Assert.InRange(Tenants.Opened.Count(key => key == "broken"), 2, 10);
        await replica.Node.EnsureMigratedAsync("fine");
        Tenants.Broken.Clear();
        await World.DelayAsync(TimeSpan.FromSeconds(5));
        await replica.Node.EnsureMigratedAsync("broken");
    });

    [Fact]
    public void Unknown_keys_throw_and_share_a_limited_number_of_calls_of_the_source() => Run(async () =>
    {
        await using var replica = await Create("one", schema: 1).StartAsync();
        var callsBefore = Tenants.SourceCalls;
        List<Task> requests = [];

        for (var request = 0; request < 500; request++)
        {
            var key = $"guess-{request}";
            requests.Add(Assert.ThrowsAsync<KeyNotFoundException>(() => replica.Node.EnsureMigratedAsync(key)));
            await World.DelayAsync(TimeSpan.FromMilliseconds(10));
        }

        await Task.WhenAll(requests);
        Assert.InRange(Tenants.SourceCalls - callsBefore, 1, 11);
        Assert.Empty(Tenants.Opened);
    });

    [Fact]
    public void A_call_for_a_tenant_that_has_just_been_deleted_does_not_create_its_database() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await DeployAsync(schema: 1);
        await using var replica = await Create("one", schema: 1).StartAsync();

        Tenants.Delete("acme");

        await Assert.ThrowsAsync<KeyNotFoundException>(() => replica.Node.EnsureMigratedAsync("acme"));
        Assert.Empty(Tenants.Schemas);
    });

    [Fact]
    public void A_key_that_signs_up_again_gets_a_new_database_despite_its_record() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await using var replica = await Create("one", schema: 1).StartAsync();
        await replica.Node.EnsureMigratedAsync("acme");
        Tenants.Delete("acme");
        await World.DelayAsync(TimeSpan.FromSeconds(10));

        Tenants.SignUp("acme");
        await replica.Node.EnsureMigratedAsync("acme");

        Assert.Equal(["acme:1", "acme:1"], Tenants.Applied);
    });

    [Fact]
    public void A_canceled_call_does_not_cancel_the_migration() => Run(async () =>
    {
        await using var replica = await Create("one", schema: 1).StartAsync();
        Tenants.SignUp("acme");
        Tenants.Durations["acme"] = TimeSpan.FromSeconds(30);
        using var request = new CancellationTokenSource(TimeSpan.FromSeconds(5), World.Clock);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => replica.Node.EnsureMigratedAsync("acme", request.Token));

        await UntilAsync(() => Tenants.Applied.Count == 1, "the tenant is migrated");
        Assert.Single(Tenants.Opened);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_passive_node_does_not_migrate_and_returns_when_another_has(bool isObserver) => Run(async () =>
    {
        await DeployAsync(schema: 1);
        await using var passive = await Create(
            "passive",
            election => Tenants.AddStep(election, schema: 1),
            options => (options.Observer, options.Standby) = (isObserver, !isObserver)).StartAsync();
        Tenants.SignUp("acme");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => passive.Node.EnsureMigratedAsync("acme"));

        Assert.Contains("does not migrate", error.Message, StringComparison.Ordinal);
        Assert.Empty(Tenants.Applied);
        await using var active = await Create("active", schema: 1).StartAsync();
        Tenants.SignUp("next");
        await passive.Node.EnsureMigratedAsync("next");
        await passive.Node.EnsureMigratedAsync("acme");
    });

    [Fact]
    public void A_standby_node_of_a_build_that_has_never_run_serves_a_tenant_that_has_its_schema() => Run(async () =>
    {
        Tenants.SignUp("acme");
        await DeployAsync(schema: 1);
        await using var standby = await Create(
            "standby",
            election => Tenants.AddStep(election.AddStep(() => { }), schema: 1),
            options => options.Standby = true).StartAsync();

        await standby.Node.EnsureMigratedAsync("acme").WaitAsync(LongTime, World.Clock);

        Assert.Empty(Tenants.Applied);
    });

    [Fact]
    public void A_call_without_a_step_for_tenants_says_how_to_add_one() => Run(async () =>
    {
        await using var replica = await Create("one", election => election.AddStep(() => { })).StartAsync();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Node.EnsureMigratedAsync("acme"));

        Assert.Contains("AddTenantMigrations", error.Message, StringComparison.Ordinal);
    });
}
