using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>A host with scope validation that elects on <see cref="ShopContext"/>.</summary>
internal sealed class ShopHost : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly CapturingLogger _log = new(LogLevel.Information);
    private readonly IHost _host;

    public ShopHost(Action<DbContextOptionsBuilder> database, Action<ElectionBuilder>? add = null)
        : this(election =>
        {
            election.Services.AddDbContext<ShopContext>(database);
            add?.Invoke(election);
        })
    {
    }

    public ShopHost(Action<ElectionBuilder> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateScopes = true }));
        builder.Logging.AddProvider(_log);
        builder.Services.ConfigureDbContext<ShopContext>(
            options => AllowManyProviders(options), ServiceLifetime.Singleton);
        add(builder.AddElection("shop", options =>
        {
            (options.NodeId, options.WarmUp) = ($"node-{Guid.NewGuid():N}", false);
            (options.LeaseDuration, options.RetryPeriod) = (TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(200));
        }).UseDbContext<ShopContext>());
        _host = builder.Build();
    }

    public IServiceProvider Services => _host.Services;

    public Candidate Node => _host.GetElection("shop");

    public string Log => string.Join('\n', _log.Lines);

    /// <summary>EF Core throws when one process has used twenty configurations.</summary>
    public static DbContextOptionsBuilder AllowManyProviders(DbContextOptionsBuilder options) =>
        options.ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));

    public Task StartAsync() => _host.StartAsync();

    public Task StopAsync() => _host.StopAsync();

    public Task MigrateAsync() => Node.WaitForJobAsync("migrations").WaitAsync(Limit);

    public async Task<Term> LeadAsync()
    {
        await StartAsync();
        return await UntilLeaderAsync();
    }

    public async Task<Term> UntilLeaderAsync()
    {
        await UntilAsync(() => Node.IsLeader, "the host leads");
        return Node.Leadership!.Term;
    }

    public Task UntilAsync(Func<bool> condition, string description) =>
        Wait.UntilAsync(condition, description, () => Log, Limit);

    public async Task<T> WithContextAsync<T>(Func<ShopContext, Task<T>> use)
    {
        await using var scope = Services.CreateAsyncScope();
        return await use(scope.ServiceProvider.GetRequiredService<ShopContext>());
    }

    public ValueTask DisposeAsync() => ((IAsyncDisposable)_host).DisposeAsync();
}
