using AspireElection.Workers;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the errors for the worker's invalid settings, which end its process with code 2.</summary>
public sealed class InvalidSettingsTests
{
    private const string Secret = "geheim1234567890";
    private const string Key = "ELECTION_CLUSTER_KEY=0123456789abcdef";
    private const string Quorum = "--store quorum --node-id a --peers a=http://127.0.0.1:1";

    [Theory]
    [InlineData("--nope 3", "", "--nope is not a known flag; allowed: --store --lock-name ")]
    [InlineData("--priority 1 --priority=2", "", "--priority needs exactly one value")]
    [InlineData("--priority --store file", "", "--priority needs exactly one value")]
    [InlineData("--priority=", "", "--priority needs exactly one value")]
    [InlineData("--node-id a/b", "", "NodeId is 'a/b'; allowed: 1 to 128 characters")]
    [InlineData("--lease-duration 10", "", "AspireElection:LeaseDuration is '10'; allowed: a duration")]
    [InlineData("--margin 4s", "", "RenewPeriod is 3.333s; allowed: above 0, at most 3s")]
    [InlineData("--status-line 1", "", "STATUS_LINE is '1'; allowed: true or false")]
    [InlineData("--port 65536", "", "'http://127.0.0.1:65536'; allowed: http://IP-ADDRESS:PORT")]
    [InlineData("--port abc", "", "'http://127.0.0.1:abc'; allowed: http://IP-ADDRESS:PORT")]
    [InlineData("--urls http://example.org:80", "", "'http://example.org:80'; allowed: http://IP-ADDRESS:PORT")]
    [InlineData("", "ASPNETCORE_HTTP_PORTS=x", "'http://*:x'; allowed: http://IP-ADDRESS:PORT")]
    [InlineData("--port 1 --urls http://127.0.0.1:2", "", "--port and --urls are both specified")]
    [InlineData("--address a:b", "", "AspireElection:Address is 'http://a:b'")]
    [InlineData("--store mongo", "", "'mongo'; allowed: redis, postgres, etcd, kubernetes, file, quorum, memory")]
    [InlineData("--store redis", "", "ConnectionStrings__redis is not set")]
    [InlineData("", "ConnectionStrings__redis=h:1 DATABASE_URL=postgres://h/db", "--store is required, because redis")]
    [InlineData("--store kubernetes --kubeconfig /no/such/file", "", "KubeConfigPath is '/no/such/file'")]
    [InlineData(Quorum, "", "ClusterKey has 0 characters; allowed: at least 16")]
    [InlineData($"{Quorum},a=http://h:2", Key, "The peer list has 'a=http://h:2'")]
    [InlineData($"{Quorum};b=http://h:2", Key, "The peer list has 'a=http://127.0.0.1:1;b=http://h:2'")]
    [InlineData($"{Quorum} --initial-leader b", Key, "InitialLeaders has 'b', which Peers does not contain")]
    [InlineData("--store quorum --node-id d --peers a=http://h:1", Key, "Peers does not contain NodeId 'd'")]
    public async Task An_invalid_setting_is_reported_with_what_to_do(string flags, string variables, string expected) =>
        Assert.Contains(expected, await FailAsync(flags, variables), StringComparison.Ordinal);

    [Theory]
    [InlineData(Secret, "")]
    [InlineData($"--admin-token {Secret}", "")]
    [InlineData($"--admin-token={Secret}", "")]
    [InlineData($"-p{Secret}", "")]
    [InlineData($"--store postgres postgres://u:{Secret}@h/db", "")]
    [InlineData($"--port http://u:{Secret}@h", "")]
    [InlineData($"--store quorum --node-id a --peers a=http://u:{Secret}@h:1", Key)]
    [InlineData("", $"DATABASE_URL=postgres://u:{Secret}@host:99999/db")]
    [InlineData("", $"DATABASE_URL=geheim://{Secret}")]
    [InlineData("", $"ConnectionStrings__postgres=Host=h;Password={Secret};Colour=red")]
    [InlineData("", $"ConnectionStrings__postgres=Host=u:{Secret}@h")]
    [InlineData("", $"ConnectionStrings__redis=h:6379,password={Secret},colour=red")]
    [InlineData("", $"ConnectionStrings__redis=redis://u:a%2C{Secret}@h")]
    [InlineData("", $"ConnectionStrings__etcd=geheim://{Secret}")]
    [InlineData("", $"ConnectionStrings__sqlite={Secret}=1")]
    [InlineData("", "ELECTION_ADMIN_TOKEN=geheim")]
    [InlineData(Quorum, "ELECTION_CLUSTER_KEY=geheim")]
    [InlineData(Quorum, $"{Key} DASHBOARD_ADMIN_TOKEN=geheim")]
    public async Task An_invalid_or_misplaced_secret_is_refused_and_not_printed(string flags, string variables) =>
        Assert.DoesNotContain("geheim", await FailAsync(flags, variables), StringComparison.Ordinal);

    private static async Task<string> FailAsync(string flags, string variables)
    {
        var error = await Assert.ThrowsAsync<OptionsValidationException>(async () =>
        {
            await using var app = TestWorker.Build(SettingsTests.ToArguments(flags, variables));
            await app.StartAsync();
        });
        return string.Join('\n', error.Failures);
    }
}
