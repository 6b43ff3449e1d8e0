using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;

namespace AspireElection.Tests.Hosting;

[Suite(TestSuite.Slow)]
public sealed class FileConfigurationTests : IDisposable
{
    private const string Json = "staging.json";
    private const string Ini = "staging.ini";
    private const string Invalid = """{ "AspireElection": { "Standby": tru, "Password": "secret" } }""";
    private const string Restricted =
        """{ "AspireElection": { "Standby": true, "Jobs": { "job": { "Enabled": false, "Schedule": "5s" } } } }""";

    private static readonly JobOverride Disabled = new(true, "5s", null);

    private readonly SettingsFolder _folder = new();
    private readonly IConfigurationRoot _other = ConfiguredReplica.Of();

    [Theory]
    [InlineData(Invalid, "Could not parse the JSON file. See line 1.")]
    [InlineData("{\n \"AspireElection\": {", "Could not parse the JSON file. See line 2.")]
    [InlineData("", "The file is empty.")]
    [Suite(TestSuite.Smoke)]
    public async Task A_file_that_fails_to_parse_keeps_the_previous_settings_and_logs_one_error(
        string text, string problem)
    {
        _folder.Save(Json, Restricted);
        using var files = new PhysicalFileProvider(_folder.PathOf(""));
        using var configuration = new ConfigurationManager();
        configuration.AddJsonFile(files, Json, optional: false, reloadOnChange: true);
        await using var replica = await StartAsync(configuration);

        await File.WriteAllTextAsync(_folder.PathOf(Json), text);
        await replica.UntilLoggedAsync($"{Json}: {problem}");

        Assert.Equal((true, Disabled), SettingsOf(replica));
        Assert.Single(ErrorsOf(replica));
        Assert.DoesNotContain(replica.Log, line => line.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Reloads_of_another_source_do_not_repeat_the_error_of_an_invalid_file()
    {
        await using var replica = await StartAsync(Restricted);

        _folder.Save(Json, Invalid);
        _other.Reload();
        _other.Reload();

        Assert.Equal((true, Disabled), SettingsOf(replica));
        Assert.Single(ErrorsOf(replica));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Password secret")]
    public async Task A_truncated_or_invalid_INI_file_does_not_end_standby_or_reveal_its_content(string text)
    {
        _folder.Save(Ini, "AspireElection:Standby=true");
        await using var replica = await StartAsync("{}");

        _folder.Save(Ini, text);
        await replica.UntilLoggedAsync(Ini);

        Assert.True(replica.Node.Standby);
        Assert.DoesNotContain("secret", Assert.Single(ErrorsOf(replica)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_standby_and_disabling_a_job_are_applied_while_a_file_is_invalid()
    {
        await using var replica = await StartAsync("""{ "AspireElection:Jobs:job:Schedule": "5s" }""");
        _folder.Save(Json, Invalid);

        _other["AspireElection:Standby"] = "true";
        _other["AspireElection:Jobs:job:Enabled"] = "false";
        _other["AspireElection:Jobs:job:Schedule"] = "1s";
        _other.Reload();

        Assert.Equal((true, Disabled), SettingsOf(replica));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{ "Banner": "new" }""")]
    [InlineData(null)]
    public async Task Settings_reload_again_when_an_invalid_file_is_fixed_or_deleted(string? text)
    {
        await using var replica = await StartAsync(Restricted);
        _folder.Save(Json, Invalid);
        _other.Reload();

        _folder.Save(Json, text);

        Assert.Equal((false, JobOverride.None), SettingsOf(replica));
    }

    [Fact]
    public async Task A_fixed_file_that_is_not_loaded_yet_keeps_the_previous_settings()
    {
        await using var replica = await StartAsync(Restricted);
        _folder.Save(Json, Invalid);

        File.WriteAllText(_folder.PathOf(Json), Restricted);
        _other.Reload();

        Assert.Equal((true, Disabled), SettingsOf(replica));
    }

    [Fact]
    public async Task A_file_that_becomes_invalid_during_a_reload_keeps_the_previous_settings()
    {
        Action? onOptionsRead = null;
        await using var replica = await StartAsync(Restricted, _ => onOptionsRead?.Invoke());

        onOptionsRead = () => _folder.Save(Json, Invalid);
        _other.Reload();

        Assert.Equal((true, Disabled), SettingsOf(replica));
    }

    public void Dispose() => _folder.Dispose();

    private static (bool, JobOverride) SettingsOf(Replica replica) =>
        (replica.Node.Standby, Assert.Single(replica.Node.Work.Workload.All).Override);

    private static IEnumerable<string> ErrorsOf(Replica replica) =>
        replica.Log.Where(line => line.Contains("remain in effect", StringComparison.Ordinal));

    private static Task<Replica> StartAsync(IConfiguration configuration, Action<ElectionOptions>? configure = null) =>
        new Replica(
            "a",
            new InProcessStore(),
            election => election.AddJob("job", JobSchedule.Manual, () => { }).Services.AddSingleton(_ => configuration),
            configure).StartAsync();

    private Task<Replica> StartAsync(string json, Action<ElectionOptions>? configure = null)
    {
        _folder.Save(Json, json);
        var files = new ConfigurationBuilder()
            .AddJsonFile(source =>
                (source.FileProvider, source.Path, source.ReloadOnChange, source.ReloadDelay) =
                (_folder, Json, true, 0))
            .AddIniFile(source =>
                (source.FileProvider, source.Path, source.ReloadOnChange, source.ReloadDelay, source.Optional) =
                (_folder, Ini, true, 0, true))
            .Build();
        var configuration = new ConfigurationManager();
        configuration.AddConfiguration(files).AddConfiguration(_other);
        return StartAsync(configuration, configure);
    }
}
