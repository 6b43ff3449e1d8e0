using AspireElection.Caching;
using AspireElection.Hosting;
using Autofac.Extensions.DependencyInjection;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Tests a context that needs an election, as it does if one of its interceptors injects it.</summary>
public sealed class ContextCycleTests
{
    [Theory]
    [InlineData(typeof(ILeaderElection))]
    [InlineData(typeof(Elections))]
    [InlineData(typeof(WarmCache<string>))]
    public async Task A_context_that_needs_its_own_election_fails_the_start_with_its_name_and_advice(Type injected)
    {
        var starting = Task.Run(async () =>
        {
            await using var host = new ShopHost(election =>
            {
                election.AddCacheWarming("price", TimeSpan.FromMinutes(1), (_, _) => Task.FromResult("1"));
                AddContext(election, services => services.GetRequiredService(injected));
            });
            await host.StartAsync();
        });

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => starting.WaitAsync(TimeSpan.FromSeconds(30)));

        Assert.Matches("'shop' runs on ShopContext.*Inject IServiceProvider", error.Message);
    }

    [Fact]
    public async Task A_cycle_through_a_singleton_of_the_application_names_the_context_and_that_singleton()
    {
        await using var host = new ShopHost(election =>
        {
            election.Services.AddSingleton<Notifier>();
            AddContext(election, services => services.GetRequiredService<Notifier>());
        });

        var error = Assert.Throws<InvalidOperationException>(host.Services.GetRequiredService<Notifier>);

        Assert.Matches("'shop' runs on ShopContext.*Inject IServiceProvider.*Notifier", error.Message);
    }

    [Fact]
    public void A_context_that_needs_its_own_election_is_an_error_under_Autofac_too()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.ConfigureContainer(new AutofacServiceProviderFactory());
        AddContext(
            builder.AddElection("shop").UseDbContext<ShopContext>(),
            services => services.GetRequiredService<ILeaderElection>());
        using var host = builder.Build();

        var error = Assert.ThrowsAny<Exception>(() => host.GetElection("shop"));

        Assert.Contains("Inject IServiceProvider", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_context_can_inject_an_election_on_another_store()
    {
        await using var host = new ShopHost(election =>
        {
            election.Services.AddElection("other").UseInProcess();
            AddContext(election, services => services.GetRequiredKeyedService<ILeaderElection>("other"));
        });

        var term = await host.LeadAsync();

        Assert.Equal("shop", term.Election);
    }

    private static void AddContext(ElectionBuilder election, Action<IServiceProvider> inject) =>
        election.Services.AddDbContext<ShopContext>((services, options) =>
        {
            inject(services);
            options.UseSqlite("Data Source=:memory:");
        });

    private sealed record Notifier(ILeaderElection Election);
}
