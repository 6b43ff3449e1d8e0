using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Migrations;

/// <summary>The start of a host on a test server that keeps the application's store.</summary>
public sealed class IntegrationTestStartTests : SimulatedHostTests
{
    private static readonly SocketException s_refused = new((int)SocketError.ConnectionRefused);

    private long _startedAt;

    private double Elapsed => World.Clock.GetElapsedTime(_startedAt).TotalSeconds;

    [Fact]
    public void A_broken_migration_fails_the_start_with_its_error() => Run(async () =>
    {
        await using var app = Build(() => throw new SqliteException("no such column: price", 1));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync());

        Assert.Contains("no such column: price", error.Message, StringComparison.Ordinal);
        Assert.InRange(Elapsed, 32, 33);
    });

    [Theory]
    [InlineData(90, true)]
    [InlineData(25, false)]
    public void A_database_that_is_still_starting_does_not_fail_the_start(double startsAfter, bool refuses) =>
        Run(async () =>
        {
            var starting = new IOException("The database is starting.", refuses ? s_refused : null);
            await using var app = Build(
                () => Elapsed < startsAfter ? throw starting : World.DelayAsync(TimeSpan.FromMinutes(4)));

            await app.StartAsync();

            Assert.True(app.Lifetime.ApplicationStarted.IsCancellationRequested);
        });

    [Fact]
    public void A_database_that_never_starts_fails_the_start_after_three_minutes() => Run(async () =>
    {
        await using var app = Build(() => throw s_refused);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync());

        Assert.Contains(s_refused.Message, error.Message, StringComparison.Ordinal);
        Assert.InRange(Elapsed, 180, 181);
    });

    [Fact]
    public async Task A_startup_timeout_says_that_the_migrations_were_running()
    {
        await using var store = new InProcessStore();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.Configure<HostOptions>(host => host.StartupTimeout = TimeSpan.FromSeconds(2));
        builder.AddElection("shop").UseStore(store)
            .AddMigrations<IServiceProvider>((_, token) => Task.Delay(Timeout.Infinite, token));
        using var host = builder.Build();

        var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => host.StartAsync());

        Assert.Contains("the migrations of election 'shop' were running", error.Message, StringComparison.Ordinal);
        Assert.Contains("StartupTimeout", error.Message, StringComparison.Ordinal);
    }

    private WebApplication Build(Func<Task> migrate)
    {
        _startedAt = World.Clock.GetTimestamp();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseTestServer();
        builder.Services.AddSingleton(World.Runtime);
        builder.AddElection("shop", options => options.WarmUp = false).UseStore(Store)
            .AddMigrations<IServiceProvider>((_, _) => migrate());
        return builder.Build();
    }
}
