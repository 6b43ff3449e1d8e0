using AspireElection.Fencing;
using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>A base for tests of the servers that the store, the fence or a cache refuses.</summary>
public abstract class RefusalTests : RespServerTests
{
    protected Term AnyTerm => new(Election, new CandidateId("node-1", "1"), 1);

    protected IHost CreateHost(Action<ElectionBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder.AddElection(Election, options => options.NodeId = "node-1"));
        var host = builder.Build();
        DisposeAfterTest((IAsyncDisposable)host);
        return host;
    }

    /// <summary>Connects in advance, so that a busy machine does not outlast the start's wait for the server.</summary>
    protected async Task<IHost> CreateHostAsync(string connectionString, Action<ElectionBuilder>? configure = null)
    {
        var client = await ConnectAsync(connectionString);
        return CreateHost(election =>
        {
            election.Services.AddSingleton(client);
            (configure ?? (_ => election.UseRedis()))(election);
        });
    }

    protected async Task<IConnectionMultiplexer> ConnectAsync(string connectionString) =>
        DisposeAfterTest(await ConnectionMultiplexer.ConnectAsync(connectionString));

    protected static async Task<string> RefusalOfAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<StoreUnavailableException>(() => call().WaitAsync(WaitTimeout))).Message;

    protected async Task<string> RefusalOfStartAsync(string connectionString)
    {
        var host = await CreateHostAsync(connectionString);
        return await RefusalOfAsync(() => host.StartAsync());
    }

    protected async Task AssertLeadsAndFencesAsync(string connectionString)
    {
        var host = await CreateHostAsync(connectionString);
        await host.StartAsync();
        var term = await UntilLeadingAsync(host);
        var database = host.Services.GetRequiredService<IConnectionMultiplexer>().GetDatabase();
        await RedisFence.SetAsync(database, term, Key("report"), "written");
        Assert.Equal("written", await database.StringGetAsync(Key("report")));
        await host.StopAsync();
    }

    protected async Task<Term> UntilLeadingAsync(IHost host)
    {
        var election = host.GetElection(Election);
        await Until(() => election.Leadership is not null, "the node leads");
        return election.Leadership!.Term;
    }

    protected Task UntilRefusedAsync(IHost host, string reason) => Until(
        () => host.GetElection(Election).StoreError?.Contains(reason, StringComparison.Ordinal) == true,
        $"the node reports '{reason}'");

    /// <summary>Adds a cache in the host's Redis to an election in another store.</summary>
    protected static void AddCacheOnly(ElectionBuilder election) => election.UseInProcess()
        .AddCacheWarming("price", TimeSpan.FromMinutes(10), (_, _) => Task.FromResult("loaded"));
}
