using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Migrations;

// The early login and check, with which a host starts before its election.
public sealed partial class HostStartTests
{
    [Fact]
    public void A_host_whose_database_is_up_to_date_starts_immediately_while_the_store_is_down() => Run(async () =>
    {
        _database.IsMigrated = true;
        await using var replica = Create("one", AddSchema, store: Begin(Outage.Store));

        await replica.StartAsync().WaitAsync(TimeSpan.FromMilliseconds(1), World.Clock);

        Assert.Equal(["one listens"], _journal.Lines);
    });

    [Fact]
    public void A_test_can_reset_an_up_to_date_database_directly_after_the_start() => Run(async () =>
    {
        _database.IsMigrated = true;
        _database.Fault = token => Task.Delay(TimeSpan.FromMilliseconds(10), World.Clock, token);
        await using var replica = await Create("one", AddSchema, store: CreateTestElection()).StartAsync();

        _database.IsMigrated = false;
        await World.DelayAsync(LongTime);

        Assert.False(_database.IsMigrated);
    });

    [Fact]
    public void A_new_build_that_finds_nothing_pending_still_records_its_success() => Run(async () =>
    {
        _database.IsMigrated = true;
        await using var old = await new Replica("old", Store, _ => { }).LeadAsync();
        await using var observer = await Create("observer", AddSchema, options => options.Observer = true).StartAsync();

        await using var next = await Create("next", AddSchema).StartAsync();

        await observer.WaitForAsync().WaitAsync(TimeSpan.FromSeconds(5), World.Clock);
        Assert.True(old.Node.IsLeader);
    });

    [Fact]
    public void A_hosted_service_can_await_a_job_in_its_start_if_nothing_is_pending() => Run(async () =>
    {
        _database.IsMigrated = true;
        await using var replica = Create("one", election => election.AddMigrationStep(_ => _database)
            .AddJob("seed", JobSchedule.Once("1"), () => _journal.Write("seeded"))
            .Services.AddSingleton<IHostedService>(services =>
                new Service(() => services.GetElection(Replica.Election).WaitForJobAsync("seed"))));

        await replica.StartAsync().WaitAsync(TimeSpan.FromSeconds(2), World.Clock);

        Assert.Equal(["seeded", "one listens"], _journal.Lines);
    });

    [Theory]
    [InlineData(null)]
    [InlineData("1")]
    public void A_step_that_the_database_does_not_show_runs_before_the_host_starts(string? version) => Run(async () =>
    {
        _database.IsMigrated = true;
        await using var replica = Create("one", election =>
            election.AddMigrationStep(_ => _database).AddMigrations<IServiceProvider>(SeedAsync, version));

        await replica.StartAsync();

        Assert.Equal(["seeded", "one listens"], _journal.Lines);

        async Task SeedAsync(IServiceProvider services, CancellationToken cancellationToken)
        {
            await Task.Delay(MigrationTime, World.Clock, cancellationToken);
            _journal.Write("seeded");
        }
    });

    [Theory]
    [InlineData("default", 1)]
    [InlineData("test", 0)]
    [InlineData("observer", 0)]
    public void Only_a_host_that_waits_for_its_migrations_logs_in_early(string kind, int expected) => Run(async () =>
    {
        var logins = 0;
        var login = new DatabaseLogin(_ => _ =>
        {
            logins++;
            throw new SocketException();
        });
        await using var replica = Create(
            "one",
            election => election.AddMigrationStep(_ => _database).Services.AddKeyedSingleton(Replica.Election, login),
            options => options.Observer = kind == "observer",
            kind == "test" ? CreateTestElection() : null);

        await replica.StartAsync();

        Assert.Equal(expected, logins);
    });
}
