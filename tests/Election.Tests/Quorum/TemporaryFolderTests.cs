using AspireElection.Hosting;
using AspireElection.Stores.Quorum;
using AspireElection.Tests.Diagnostics;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Quorum;

/// <summary>These tests change the temporary folder of the process, so no other test may run beside them.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class TemporaryFolderTests : IDisposable
{
    private const string Key = "a key for tests alone";
    private const string Warning = "inside the temporary directory";

    private static readonly string Variable = OperatingSystem.IsWindows() ? "TMP" : "TMPDIR";

    private readonly string? _previous = Environment.GetEnvironmentVariable(Variable);
    private readonly LockFolder _folder = new();
    private readonly CapturingLogger _log = new();
    private readonly Dictionary<string, Uri> _peers = new() { ["a"] = new("http://127.0.0.1:1") };

    public TemporaryFolderTests() =>
        Environment.SetEnvironmentVariable(Variable, Directory.CreateDirectory(PathOf("temp")).FullName);

    [Theory]
    [InlineData("temp/quorum", "Production")]
    [InlineData("temp", "Staging")]
    [InlineData("temp/", "Production")]
    [InlineData("data/../temp/quorum", "Production")]
    public async Task A_temporary_data_folder_fails_the_start_outside_Development(string folder, string environment)
    {
        using var host = Build(folder, environment);

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        var failure = Assert.Single(error.Failures);
        Assert.StartsWith(
            $"Election 'shop': QuorumStoreOptions.DataDirectory is '{PathOf(folder)}', which is in the temporary",
            failure,
            StringComparison.Ordinal);
        Assert.Contains("a persistent folder", failure, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(PathOf(folder), "a")));
    }

    [Theory]
    [InlineData("temp/quorum", "Development")]
    [InlineData("temperature", "Production")]
    [InlineData("temp/../data", "Production")]
    public async Task A_peer_leads_without_a_warning_in_Development_or_with_a_persistent_folder(
        string folder, string environment)
    {
        using var host = Build(folder, environment);

        await host.StartAsync();
        await Wait.UntilAsync(() => host.GetElection("shop").IsLeader, "the peer leads");
        await host.StopAsync();

        Assert.DoesNotContain(_log.Lines, line => line.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_peer_without_a_host_has_no_environment_and_only_warns()
    {
        await using var peer = new QuorumStore(
            new() { NodeId = "a", Peers = _peers, DataDirectory = PathOf("temp"), ClusterKey = Key },
            BootClock.Instance,
            _log);

        Assert.Contains(_log.Lines, line => line.Contains(Warning, StringComparison.Ordinal));
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(Variable, _previous);
        _log.Dispose();
        _folder.Dispose();
    }

    private string PathOf(string name) => Path.Combine(_folder.Path, name);

    private IHost Build(string folder, string environment)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.Services.AddSingleton<ILoggerProvider>(_log);
        builder.AddElection("shop").UseQuorum(options =>
        {
            options.NodeId = "a";
            options.Peers = _peers;
            options.DataDirectory = PathOf(folder);
            options.ClusterKey = Key;
        });
        return builder.Build();
    }
}
