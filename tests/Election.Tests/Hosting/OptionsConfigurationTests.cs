using System.ComponentModel;
using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Hosting;

public sealed class OptionsConfigurationTests
{
    [Fact]
    public void The_elections_section_overrides_the_shared_one_and_code_overrides_both()
    {
        var services = new ServiceCollection().AddSingleton<IConfiguration>(ConfiguredReplica.Of(
            "LeaseDuration=20s", "Priority=1", "DrainLimit=1s", "NodeId=configured", "SHOP:priority=2",
            "shop:LeaseDuration=", "shop:DrainLimit=2s", "shop:Address=http://shop:8080"));
        services.Configure<ElectionOptions>("shop", options => options.NodeId = "earlier-code");
        services.AddElection("shop", options => options.DrainLimit = TimeSpan.FromSeconds(3));
        services.AddElection("other");
        using var provider = services.BuildServiceProvider();

        var (shop, other) = (OptionsOf(provider, "shop"), OptionsOf(provider, "other"));

        Assert.Equal(
            (20, 2, 3, "earlier-code", "http://shop:8080"),
            (shop.LeaseDuration.Seconds, shop.Priority, shop.DrainLimit.Seconds, shop.NodeId, shop.Address()));
        Assert.Equal((1, 1, "configured"), (other.Priority, other.DrainLimit.Seconds, other.NodeId));
    }

    [Theory]
    [InlineData("15s", 15_000)]
    [InlineData(" 00:00:15 ", 15_000)]
    [InlineData("0:0:1.5", 1_500)]
    [InlineData("500ms", 500)]
    [InlineData("1.5m", 90_000)]
    [InlineData("2h", 7_200_000)]
    public void A_duration_has_a_unit_or_the_format_of_a_TimeSpan(string text, int milliseconds) =>
        Assert.Equal(milliseconds, Bind($"LeaseDuration={text}").LeaseDuration.TotalMilliseconds);

    [Fact]
    public void All_invalid_values_are_reported_together_with_their_keys_and_without_a_password()
    {
        var error = Assert.Throws<OptionsValidationException>(() =>
            Bind("LeaseDuration=15", "shop:Standby=yes", "Priority=high", "Address=http://user:secret@host"));

        Assert.Equal(
            [
                "election 'shop': AspireElection:Address is '***@host'; " +
                "allowed: an absolute http or https URL without a password",
                "election 'shop': AspireElection:Priority is 'high'; allowed: an integer",
                "election 'shop': AspireElection:shop:Standby is 'yes'; allowed: true or false",
                "election 'shop': AspireElection:LeaseDuration is '15'; " +
                "allowed: a duration up to 24 hours such as 500ms, 15s, 1m or 00:01:30",
            ],
            error.Failures);
    }

    [Fact]
    public void Every_plain_option_is_bound_and_is_in_the_configuration_schema()
    {
        var plain = typeof(ElectionOptions).GetProperties()
            .Where(p => p.CanWrite && p.PropertyType != typeof(Announcements))
            .Where(p => p.GetCustomAttribute<EditorBrowsableAttribute>() is null)
            .ToList();
        var schema = JsonNode.Parse(
            File.ReadAllText(Path.Combine(SourceFolder.Root, "Election", "Core", "ConfigurationSchema.json")))!;
        var options = schema["definitions"]!["aspireElectionOptions"]!["properties"]!.AsObject();

        Assert.Equal(plain.Select(p => p.Name).Order(), OptionsConfiguration.Keys.Order());
        Assert.Equal(plain.Select(p => p.Name).Append("Jobs").Order(), options.Select(p => p.Key).Order());
        Assert.Equal(
            JobConfiguration.Keys,
            options["Jobs"]!["additionalProperties"]!["properties"]!.AsObject().Select(p => p.Key));
        Assert.All(plain.Where(p => p.GetValue(new ElectionOptions()) is bool), flag =>
        {
            var opposite = !options[flag.Name]!["default"]!.GetValue<bool>();
            Assert.Equal(!opposite, flag.GetValue(new ElectionOptions()));
            Assert.Equal(opposite, flag.GetValue(Bind($"{flag.Name}={opposite}")));
        });
    }

    [Theory]
    [InlineData("shpo:Priority=1", "shpo", "Did you mean 'shop'?")]
    [InlineData("Jobs:claenup:Enabled=false", "Jobs:claenup", "Did you mean 'cleanup'?")]
    [InlineData(
        "Jobs:cleanup:Login:Password=secret", "Jobs:cleanup:Login",
        "Known here: Enabled, Schedule, TimeZone, MatchBothDays, StartWithin, GracePeriod.")]
    [InlineData(
        "Jobs:cleanup:Schedule:0=0 2 * * *",
        "Jobs:cleanup:Schedule:0",
        "Give 'AspireElection:Jobs:cleanup:Schedule' a single value.")]
    [InlineData(
        "shop:LeaseDuration:Seconds=5",
        "shop:LeaseDuration:Seconds",
        "Give 'AspireElection:shop:LeaseDuration' a single value.")]
    public async Task An_unknown_section_logs_one_warning_that_suggests_the_nearest(
        string setting, string key, string advice)
    {
        await using var replica = await ConfiguredReplica.Create(
            election => election.AddJob("cleanup", JobSchedule.Manual, () => { }),
            setting, "Priority=1", "shop:Priority=2", "shop:Jobs:cleanup:Enabled=true").StartAsync();

        replica.Reload();

        Assert.Equal(
            $"The configuration key 'AspireElection:{key}' is unknown and has no effect. {advice}",
            Assert.Single(replica.Log, line => line.Contains("configuration key", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("""["0 2 * * *", "0 14 * * *"]""", 1)]
    [InlineData("""{ "Cron": "0 2 * * *", "TimeZone": "UTC" }""", 1)]
    [InlineData("\"0 2,14 * * *\"", 0)]
    [InlineData("null", 0)]
    public void A_schedule_in_JSON_is_reported_once_unless_it_is_a_single_value(string schedule, int reports)
    {
        var json = $$"""{ "AspireElection": { "Jobs": { "cleanup": { "Schedule": {{schedule}} } } } }""";
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(json));
        var configuration = new ConfigurationBuilder().AddJsonStream(file).Build();

        var unknown = UnknownKeys.Find(
            configuration, new Dictionary<string, IReadOnlyList<string>> { ["shop"] = ["cleanup"] });

        Assert.Equal(reports, unknown.Count());
    }

    [Fact]
    public void The_section_of_an_election_named_jobs_can_have_both_options_and_job_settings()
    {
        var configuration = ConfiguredReplica.Of(
            "jobs:Priority=1", "jobs:Jobs:cleanup:Enabled=true", "Jobs:cleanup:Enabled=true", "jobs:Standy=true");

        var unknown = UnknownKeys.Find(
            configuration, new Dictionary<string, IReadOnlyList<string>> { ["jobs"] = ["cleanup"] });

        Assert.Equal("Did you mean 'Standby'?", Assert.Single(unknown).Advice);
    }

    [Fact]
    public async Task An_unrelated_or_invalid_reload_keeps_a_standby_value_that_was_set_at_run_time()
    {
        await using var replica = await ConfiguredReplica.Create(_ => { }).LeadAsync();
        replica.Node.Standby = true;

        replica.Reload("Priority=3");
        replica.Reload("Standby=maybe");
        replica.Reload("Standby=maybe");

        Assert.True(replica.Node.Standby);
        Assert.Single(replica.Log, line => line.Contains("Standby is 'maybe'", StringComparison.Ordinal));
        replica.Reload("Standby=true");
        replica.Reload("Standby=false");
        Assert.False(replica.Node.Standby);
    }

    [Fact]
    public async Task Standby_follows_a_settings_file_with_a_byte_order_mark_and_comments_as_it_is_saved()
    {
        using var folder = new LockFolder();
        Directory.CreateDirectory(folder.Path);
        Save(standby: false);
        var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = folder.Path });
        builder.Configuration.AddJsonFile("appsettings.json", optional: false, reloadOnChange: true);
        using var log = new CapturingLogger();
        builder.Services.AddSingleton<Microsoft.Extensions.Logging.ILoggerProvider>(log);
        builder.AddElection("shop", o => (o.WarmUp, o.LeaseDuration) = (false, TimeSpan.FromMinutes(1)))
            .UseStore(new InProcessStore());
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        await host.StartAsync();
        var node = host.GetElection("shop");
        await Wait.UntilAsync(() => node.IsLeader, "the node leads");

        Save(standby: true);
        await Wait.UntilAsync(() => node is { Standby: true, IsLeader: false }, "the node has resigned");
        Save(standby: false);
        await Wait.UntilAsync(() => node.IsLeader, "the node leads again");

        // The change is logged after it has taken effect.
        await Wait.UntilAsync(
            () => log.Lines.Contains("Election 'shop': this node is no longer on standby"), "the change is logged");

        void Save(bool standby)
        {
            var file = Path.Combine(folder.Path, "appsettings.json");
            File.WriteAllText(
                $"{file}.new",
                $"\uFEFF{{\r\n // The slot.\r\n \"AspireElection\": {{ \"Standby\": \"{standby}\", }}\r\n}}");
            File.Move($"{file}.new", file, overwrite: true);
        }
    }

    private static ElectionOptions OptionsOf(IServiceProvider services, string election) =>
        services.GetRequiredService<IOptionsMonitor<ElectionOptions>>().Get(election);

    private static ElectionOptions Bind(params string[] settings)
    {
        var services = new ServiceCollection().AddSingleton<IConfiguration>(ConfiguredReplica.Of(settings));
        services.AddElection("shop");
        using var provider = services.BuildServiceProvider();
        return OptionsOf(provider, "shop");
    }
}
