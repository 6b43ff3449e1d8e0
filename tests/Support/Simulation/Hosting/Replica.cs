using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Hosting;

/// <summary>
/// A host with one election and a log that tests can read. It runs in simulated time if it is created inside a
/// <see cref="SimulatedWorld"/>.
/// </summary>
internal sealed class Replica : IAsyncDisposable
{
    public const string Election = "shop";

    /// <summary>The library's default, for tests in simulated time in which a lease duration has to pass.</summary>
    public static readonly TimeSpan DefaultLeaseDuration = new ElectionOptions().LeaseDuration;

    private readonly CapturingLogger _log = new(LogLevel.Information);

    /// <summary>
    /// Creates the host. Its default lease duration is so long that no test can pass by waiting for a lease to expire.
    /// </summary>
    public Replica(
        string nodeId,
        IElectionStore store,
        Action<ElectionBuilder> add,
        Action<ElectionOptions>? configure = null,
        string election = Election)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateScopes = true }));
        builder.Logging.AddProvider(_log);
        var world = SimulatedWorld.Running;
        if (world is not null)
            builder.Services.AddSingleton(world.Runtime);
        add(builder.AddElection(election, options =>
        {
            (options.NodeId, options.WarmUp, options.LeaseDuration) = (nodeId, false, TimeSpan.FromMinutes(5));
            options.RetryPeriod = world is null ? TimeSpan.FromMilliseconds(500) : null;
            options.DrainLimit = TimeSpan.FromMinutes(1);
            configure?.Invoke(options);
        }).UseStore(store));
        Host = builder.Build();
    }

    public IHost Host { get; }

    public Candidate Node => Host.Services.GetRequiredService<Elections>().Candidates[0];

    public IEnumerable<string> Log => _log.Lines;

    public async Task<Replica> StartAsync()
    {
        await Host.StartAsync();
        return this;
    }

    public async Task<Replica> LeadAsync()
    {
        await StartAsync();
        await Poll.UntilAsync(() => Node.IsLeader, $"{Node.Id.NodeId} leads");
        return this;
    }

    public Task WaitForAsync(string job = "migrations") =>
        Node.WaitForJobAsync(job).WaitAsync(TimeSpan.FromMinutes(1), Poll.Clock);

    public Task UntilLoggedAsync(string text) =>
        Poll.UntilAsync(
            () => Log.Any(line => line.Contains(text, StringComparison.Ordinal)),
            $"'{text}' is logged",
            () => string.Join('\n', Log),
            TimeSpan.FromMinutes(1));

    public async Task<JobState?> StateAsync(string job = "migrations") =>
        (await JobState.ReadAllAsync(Node.Store, Node.Election, CancellationToken.None))
            .SingleOrDefault(state => state.Job == job);

    public ValueTask DisposeAsync() => ((IAsyncDisposable)Host).DisposeAsync();
}

internal static class ReplicaExtensions
{
    public static ElectionBuilder AddJob(this ElectionBuilder election, string name, JobSchedule schedule, Action run)
    {
        election.Services.AddKeyedSingleton<ILeaderJob>(
            election.Election, Jobs.JobNodes.Once(name, _ => run()) with { Schedule = schedule });
        return election;
    }

    public static ElectionBuilder ListenFirst(this ElectionBuilder election)
    {
        election.Services.Configure<ElectionOptions>(election.Election, options => options.WaitForMigrations = false);
        return election;
    }

    public static ElectionBuilder AddStep(
        this ElectionBuilder election, Action migrate, string? version = null, string? name = null)
    {
        return name is null
            ? election.AddMigrations<IServiceProvider>(RunAsync, version)
            : election.AddMigrations<IServiceProvider>(RunAsync, version!, name);

        Task RunAsync(IServiceProvider services, CancellationToken cancellationToken)
        {
            migrate();
            return Task.CompletedTask;
        }
    }
}
