using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Json;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests what is logged after a settings file has failed to parse, for which .NET signals no reload.</summary>
public sealed class FailedReloadTests : SimulatedHostTests, IDisposable
{
    private const string Json = "appsettings.json";
    private const string Valid =
        """{ "Banner": "new", "AspireElection": { "Jobs": { "job": { "Enabled": false } } } }""";
    private const string MissingComma =
        """{ "Banner": "new" "AspireElection": { "Jobs": { "job": { "Enabled": false } } } }""";

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly SettingsFolder _folder = new();
    private readonly HookedSource _source;
    private readonly ConfigurationManager _configuration = new();

    public FailedReloadTests()
    {
        _folder.Save(Json, """{ "Banner": "old" }""");
        _source = new() { FileProvider = _folder, Path = Json, ReloadOnChange = true, ReloadDelay = 0 };
        _configuration.Sources.Add(_source);
    }

    [Fact]
    public void A_missing_comma_is_logged_within_seconds_and_the_job_runs_until_it_is_added() => Run(async () =>
    {
        var runs = 0;
        await using var replica = await StartAsync(() => runs++);

        _folder.Save(Json, MissingComma);
        await World.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Contains($"{Json}: Could not parse", Assert.Single(ErrorsOf(replica)), StringComparison.Ordinal);
        Assert.True(await RunsAgainAsync());

        _folder.Save(Json, Valid);
        await World.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.False(await RunsAgainAsync());
        Assert.Single(ErrorsOf(replica));

        async Task<bool> RunsAgainAsync()
        {
            var before = runs;
            await World.DelayAsync(Minute);
            return runs > before;
        }
    });

    [Fact]
    public void The_same_mistake_is_logged_again_only_if_the_file_was_valid_in_between() => Run(async () =>
    {
        await using var replica = await StartAsync();

        List<int> errors = [];
        foreach (var text in new[] { MissingComma, MissingComma, Valid, MissingComma })
        {
            _folder.Save(Json, text);
            await World.DelayAsync(Minute);
            errors.Add(ErrorsOf(replica).Count());
        }

        Assert.Equal([1, 1, 1, 2], errors);
    });

    [Fact]
    public void A_valid_file_that_is_saved_in_pieces_is_applied_without_an_error() => Run(async () =>
    {
        await using var replica = await StartAsync();

        for (var length = 0; length < Valid.Length; length += 10)
        {
            _folder.Save(Json, Valid[..length]);
            await World.DelayAsync(TimeSpan.FromMilliseconds(900));
        }

        _folder.Save(Json, Valid);
        await World.DelayAsync(Minute);

        Assert.Empty(ErrorsOf(replica));
        Assert.Equal(LeaderJobStatus.Disabled, (await replica.StateAsync("job"))?.Status);
    });

    [Fact]
    public void A_save_whose_end_a_polling_watcher_reports_late_logs_no_error() => Run(async () =>
    {
        await using var replica = await StartAsync();

        _folder.Save(Json, Valid[..10]);
        File.WriteAllText(_folder.PathOf(Json), Valid);
        await World.DelayAsync(TimeSpan.FromSeconds(4));
        _folder.ReportChange(Json);
        await World.DelayAsync(Minute);

        Assert.Empty(ErrorsOf(replica));
        Assert.Equal(LeaderJobStatus.Disabled, (await replica.StateAsync("job"))?.Status);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_applications_handler_is_called_once_per_save_and_decides_whether_a_reload_throws(bool ignores) =>
        Run(async () =>
        {
            var calls = 0;
            _source.OnLoadException = context =>
            {
                calls++;
                context.Ignore = ignores;
            };
            await using var replica = await StartAsync();

            _folder.Save(Json, MissingComma);
            await World.DelayAsync(Minute);

            Assert.Equal(1, calls);
            Assert.Single(ErrorsOf(replica));
            Assert.Equal(ignores, Record.Exception(((IConfigurationRoot)_configuration).Reload) is null);
        });

    [Fact]
    public void An_invalid_file_is_logged_even_if_the_applications_handler_throws() => Run(async () =>
    {
        _source.OnLoadException = context => throw context.Exception;
        await using var replica = await StartAsync();

        _folder.Save(Json, MissingComma);
        await World.DelayAsync(Minute);

        Assert.Single(ErrorsOf(replica));
    });

    [Fact]
    public void A_disposed_host_logs_nothing_and_leaves_only_the_applications_handler() => Run(async () =>
    {
        Action<FileLoadExceptionContext> own = _ => { };
        _source.OnLoadException = own;
        var replica = await StartAsync();

        _folder.Save(Json, MissingComma);
        await replica.DisposeAsync();
        await World.DelayAsync(Minute);

        Assert.Empty(ErrorsOf(replica));
        Assert.Equal(own, _source.OnLoadException);
    });

    [Fact, Suite(TestSuite.Smoke)]
    public async Task A_change_during_the_second_parse_of_an_invalid_file_does_not_deadlock()
    {
        using var hasFailedAgain = new ManualResetEventSlim();
        _source.OnLoadException = _ => hasFailedAgain.Set();
        var replica = await StartAsync();
        var change = new Thread(() => _folder.ReportChange(Json)) { IsBackground = true };
        var hasOverlapped = false;
        _source.OnNextBuild = () =>
        {
            // The new provider is the first to be notified, and disposing it waits until its handlers have returned.
            hasFailedAgain.Reset();
            change.Start();
            hasOverlapped = hasFailedAgain.Wait(Minute);
        };

        _folder.Save(Json, MissingComma);

        await replica.UntilLoggedAsync($"{Json}: Could not parse");
        await Poll.UntilAsync(() => !change.IsAlive, "the change has been handled");
        Assert.True(hasOverlapped);
        await replica.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    private static IEnumerable<string> ErrorsOf(Replica replica) =>
        replica.Log.Where(line => line.Contains("remain in effect", StringComparison.Ordinal));

    private Task<Replica> StartAsync(Action? run = null) =>
        new Replica(
            "a",
            new InProcessStore(Poll.Clock),
            election => election.AddJob("job", JobSchedule.Every(TimeSpan.FromSeconds(10)), run ?? (() => { }))
                .Services.AddSingleton<IConfiguration>(_configuration)).LeadAsync();

    private sealed class HookedSource : JsonConfigurationSource
    {
        /// <summary>Called once, when the next provider has subscribed to the file's changes.</summary>
        public Action? OnNextBuild { get; set; }

        public override IConfigurationProvider Build(IConfigurationBuilder builder)
        {
            var provider = base.Build(builder);
            var hook = OnNextBuild;
            OnNextBuild = null;
            hook?.Invoke();
            return provider;
        }
    }
}
