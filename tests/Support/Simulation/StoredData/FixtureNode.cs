using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.StoredData;

/// <summary>A host of the application that records and opens the fixtures.</summary>
internal sealed class FixtureNode : IAsyncDisposable
{
    public const string ElectionName = "shop";

    /// <summary>The ID of the nodes that record a fixture.</summary>
    public const string Earlier = "earlier";

    /// <summary>The ID of the nodes that open a fixture.</summary>
    public const string Current = "current";

    /// <summary>A change of encoding, escaping or trimming would alter this text.</summary>
    public const string Text = " {\"é\": \"😀\\\"}\r\n\t'%";

    private readonly ConcurrentQueue<string> _runs = new();
    private readonly LockFolder _folder = new();
    /// <summary>Only the Development environment accepts a temporary data folder for the quorum store.</summary>
    private readonly HostApplicationBuilder _builder =
        Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
    private IHost? _host;

    public FixtureNode(string id, FixtureStore store, DateTimeOffset cronTime)
    {
        Id = id;
        Store = store;
        CronTime = cronTime;
        Builder = _builder.AddElection(ElectionName, options =>
        {
            options.NodeId = id;
            // A stall must not end a term, because the next one would repeat the interrupted runs.
            options.LeaseDuration = TimeSpan.FromSeconds(30);
            options.RetryPeriod = TimeSpan.FromMilliseconds(200);
            options.Standby = IsStandby;
            options.EnvironmentName = EnvironmentName;
            options.WarmUp = false;
            // The migrations read the ledger, and a node does not campaign while its host waits for them.
            options.WaitForMigrations = !store.ReadsNeedLease;
        });
        store.Use(Builder);
    }

    /// <summary>Longer than a recording takes after the cron time, and over when a test opens the fixture.</summary>
    public static TimeSpan ShortDelay { get; } = TimeSpan.FromSeconds(15);

    public string Id { get; }

    public bool IsStandby { get; init; }

    /// <inheritdoc cref="ElectionOptions.EnvironmentName"/>
    public string? EnvironmentName { get; init; }

    public FixtureStore Store { get; }

    public DateTimeOffset CronTime { get; }

    public ElectionBuilder Builder { get; }

    /// <summary>A temporary folder for the application's files.</summary>
    public string Folder => _folder.Path;

    public IServiceProvider Services => _host!.Services;

    public Candidate Election => Services.GetRequiredKeyedService<Candidate>(ElectionName);

    public Term Term => Election.Leadership!.Term;

    /// <summary>The runs that have started on this node.</summary>
    public IReadOnlyCollection<string> Runs => _runs;

    /// <summary>A daily schedule with an occurrence at <see cref="CronTime"/>.</summary>
    public JobSchedule Cron => JobSchedule.Cron($"{CronTime.Second} {CronTime.Minute} {CronTime.Hour} * * *");

    public static string RunAt(string job, DateTimeOffset scheduledTime) => $"{job} at {scheduledTime:O}";

    /// <summary>Starts the host with the work of the given parts.</summary>
    public Task StartAsync(IEnumerable<FixturePart> parts)
    {
        foreach (var part in parts)
            part.Add(this, Builder);

        _host = _builder.Build();
        return _host.StartAsync().WaitAsync(TimeSpan.FromSeconds(20));
    }

    /// <summary>Lets a node on standby read the ledger. If that needs the lease, it is held without any work.</summary>
    public async Task WithoutLeaderAsync(Func<Task> action)
    {
        var candidacy = new Candidacy(ElectionName, Election.Id, Election.LeaseDuration);
        var grant = Store.ReadsNeedLease ? await Election.Store.AcquireAsync(candidacy, default) : null;
        await action();
        if (grant is not null)
            await Election.Store.ReleaseAsync(grant.Term, default);
    }

    /// <summary>Adds a job that only lists its name among the <see cref="Runs"/>.</summary>
    public void AddJob(string name, JobSchedule schedule) => Builder.AddLeaderJob(name, schedule, (_, _) =>
    {
        AddRun(name);
        return Task.CompletedTask;
    });

    public void AddRun(string run) => _runs.Enqueue(run);

    public async Task<JobState?> FindJobAsync(string name) =>
        (await Election.GetJobsAsync()).SingleOrDefault(state => state.Job == name);

    public async Task<JobState> GetJobAsync(string name) =>
        await FindJobAsync(name) ?? throw new InvalidOperationException($"The store has no state of the job '{name}'.");

    public Task UntilJobAsync(string name, string description, Func<JobState, bool> condition) => UntilAsync(
        $"the job '{name}' {description}", async () => await FindJobAsync(name) is { } state && condition(state));

    public Task UntilRunsAsync(string name, int count) =>
        UntilJobAsync(name, $"has ended {count} runs", state => state.Runs >= count && state.State != "running");

    public Task UntilAsync(string description, Func<bool> condition) =>
        UntilAsync(description, () => Task.FromResult(condition()));

    public Task UntilAsync(string description, Func<Task<bool>> condition) =>
        Wait.UntilAsync(condition, description, () => $"Runs: {string.Join(", ", _runs)}");

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _host.StopAsync();
            await ((IAsyncDisposable)_host).DisposeAsync();
        }

        _folder.Dispose();
    }
}
