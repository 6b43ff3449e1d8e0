using static AspireElection.Tests.Workers.TestSettings;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the error messages for the worker's invalid settings.</summary>
public sealed class InvalidSettingsTests
{
    private const string Names = "1 to 128 characters of A-Z a-z 0-9 . _ -";
    private const string Durations = "a duration up to 24 hours such as 500ms, 15s, 1m or 00:01:30";
    private const string Stores = "redis, postgres, etcd, kubernetes, file, quorum, memory";

    public static TheoryData<string, string> InvalidFlags => new()
    {
        { "--node-id a/b", $"--node-id is 'a/b'; allowed: {Names}" },
        { "--lock-name=ä", $"--lock-name is 'ä'; allowed: {Names}" },
        { "--priority 1.5", "--priority is '1.5'; allowed: a whole number from -2147483648 to 2147483647" },
        { "--lease-duration 10", $"--lease-duration is '10'; allowed: {Durations}" },
        { "--lease-duration -1s", $"--lease-duration is '-1s'; allowed: {Durations}" },
        { "--lease-duration 24:00:01", $"--lease-duration is '24:00:01'; allowed: {Durations}" },
        { "--lease-duration 1500m", $"--lease-duration is '1500m'; allowed: {Durations}" },
        { "--lease-duration 00:61:00", $"--lease-duration is '00:61:00'; allowed: {Durations}" },
        { "--lease-duration 99ms", "--lease-duration is '99ms'; allowed: at least 100ms" },
        { "--margin 10s", "--margin is '10s'; allowed: from 0 to below the lease duration of 10s" },
        {
            "--renew-period 5s",
            "--renew-period is '5s'; allowed: above 0, at most 4.5s: half of the lease duration minus the margin"
        },
        {
            "--renew-period 0s",
            "--renew-period is '0s'; allowed: above 0, at most 4.5s: half of the lease duration minus the margin"
        },
        {
            "--margin 4s",
            "--renew-period (by default) is 3.333s; allowed: above 0, at most 3s: " +
            "half of the lease duration minus the margin"
        },
        { "--retry-period 10s", "--retry-period is '10s'; allowed: above 0, below the lease duration of 10s" },
        { "--node-timeout 10s", "--node-timeout is '10s'; allowed: above the lease duration of 10s" },
        { "--drain-limit soon", $"--drain-limit is 'soon'; allowed: {Durations}" },
        { "--observer yes", "--observer is 'yes'; allowed: true or false" },
        { "--status-line 1", "--status-line is '1'; allowed: true or false" },
        { "--port 65536", "--port is '65536'; allowed: 0 to 65535, where 0 selects a free port" },
        {
            "--urls https://127.0.0.1:1",
            "--urls is 'https://127.0.0.1:1'; allowed: http://ADDRESS:PORT, or a list separated by ';'"
        },
        {
            "--urls http://example.org:80",
            "--urls is 'http://example.org:80'; allowed: http://ADDRESS:PORT, or a list separated by ';'"
        },
        {
            "--urls http://127.0.0.1:80/x",
            "--urls is 'http://127.0.0.1:80/x'; allowed: http://ADDRESS:PORT, or a list separated by ';'"
        },
        { "--port 1 --urls http://127.0.0.1:2", "--port is '1' together with --urls; specify only one of them" },
        {
            "--address 0.0.0.0",
            "--address is '0.0.0.0'; allowed: host, host:port or http://host:port, such as 10.0.0.7"
        },
        {
            "--address https://a",
            "--address is 'https://a'; allowed: host, host:port or http://host:port, such as 10.0.0.7"
        },
        {
            "--address http://a/b",
            "--address is 'http://a/b'; allowed: host, host:port or http://host:port, such as 10.0.0.7"
        },
        { "--address a:0", "--address is 'a:0'; allowed: host, host:port or http://host:port, such as 10.0.0.7" },
        { "--store mongo", $"--store is 'mongo'; allowed: {Stores}" },
        {
            "--store etcd",
            "--store is 'etcd' but there is no connection string; set ConnectionStrings__etcd, " +
            "for example to http://localhost:2379"
        },
        {
            "--store redis",
            "--store is 'redis' but there is no connection string; set ConnectionStrings__redis, " +
            "for example to localhost:6379"
        },
        {
            "--store postgres",
            "--store is 'postgres' but there is no connection string; set DATABASE_URL or ConnectionStrings__postgres"
        },
        {
            "--peers a=http://h:1,a=http://h:2",
            "--peers is 'a=http://h:1,a=http://h:2'; allowed: " +
            "a comma-separated list of id=http://host:port with unique IDs and addresses"
        },
        {
            "--peers a=http://h:1,b=http://H:1/",
            "--peers is 'a=http://h:1,b=http://H:1/'; allowed: " +
            "a comma-separated list of id=http://host:port with unique IDs and addresses"
        },
        {
            "--peers a=http://h:1 --initial-leader b",
            "--initial-leader is 'b'; allowed: comma-separated IDs from --peers"
        },
        {
            "--store quorum --peers host=http://127.0.0.1:1 --node-id host",
            "ELECTION_CLUSTER_KEY is required with --store quorum; allowed: a secret of at least 16 characters, " +
            "the same on every node"
        },
        {
            "--peers a=http://h:1/x",
            "--peers is 'a=http://h:1/x'; allowed: " +
            "a comma-separated list of id=http://host:port with unique IDs and addresses"
        },
        {
            "--peers a=http://h:1#b=http://h:2",
            "--peers is 'a=http://h:1#b=http://h:2'; allowed: " +
            "a comma-separated list of id=http://host:port with unique IDs and addresses"
        },
        {
            "--peers a=https://h:1",
            "--peers is 'a=https://h:1'; allowed: " +
            "a comma-separated list of id=http://host:port with unique IDs and addresses"
        },
        { "--priority 1 --priority=2", "--priority is specified twice; specify it only once" },
        { "--priority 1 --priority", "--priority is specified twice; specify it only once" },
        { "--peers a=http://h:1 --peers a=http://u:geheim@h:2", "--peers is specified twice; specify it only once" },
        {
            "--priority --store file",
            "--priority has no value; expected: an integer; the node with the highest priority becomes the leader"
        },
        {
            "--priority",
            "--priority has no value; expected: an integer; the node with the highest priority becomes the leader"
        },
        {
            "--priority --nope",
            "--priority has no value; expected: an integer; the node with the highest priority becomes the leader"
        },
        {
            "--priority=",
            "--priority has no value; expected: an integer; the node with the highest priority becomes the leader"
        },
    };

    [Theory]
    [MemberData(nameof(InvalidFlags))]
    public void An_invalid_flag_is_reported_with_its_value_and_the_allowed_values(string flags, string line) =>
        Assert.Equal([line], Read(flags).Problems);

    [Theory]
    [InlineData("--nope")]
    [InlineData("--nope 3")]
    [InlineData("--nope=3")]
    [InlineData("-x")]
    public void An_unknown_flag_is_rejected(string flags) =>
        Assert.StartsWith(
            $"{flags.Split(' ', '=')[0]} is not a known flag; allowed: --store --node-id ",
            Assert.Single(Read(flags).Problems),
            StringComparison.Ordinal);

    [Fact]
    public void An_invalid_environment_variable_is_reported_under_its_variable_name() => Assert.Equal(
        [
            "NODE_PRIORITY is 'x'; allowed: a whole number from -2147483648 to 2147483647",
            "LOCK_NAME is 'a b'; allowed: " + Names,
        ],
        Read("", ("NODE_PRIORITY", "x"), ("LOCK_NAME", "a b")).Problems);

    [Fact]
    public void Connection_strings_for_two_stores_require_the_store_flag()
    {
        var addresses =
            new[] { ("ConnectionStrings__redis", "localhost:6379"), ("DATABASE_URL", "postgres://localhost/db") };
        Assert.Equal(
            [
                "--store is required because ConnectionStrings__redis and DATABASE_URL are set; allowed: " +
                $"one of {Stores}",
            ],
            Read("", addresses).Problems);
        var chosen = Read("--store file", addresses).Settings!;
        Assert.Equal("file", chosen.Store.Kind);
        Assert.Equal("localhost:6379,abortConnect=false", chosen.Store.Addresses.Redis);
        Assert.NotNull(chosen.Store.Addresses.Postgres);
    }

    [Theory]
    [InlineData("DATABASE_URL", "postgres://u:geheim1234567890@host:99999/db")]
    [InlineData("DATABASE_URL", "host=h password=geheim1234567890 colour=red")]
    [InlineData("ConnectionStrings__postgres", "Host=h;Password=geheim1234567890;Colour=red")]
    [InlineData("ConnectionStrings__redis", "host:6379,password=geheim1234567890,colour=red")]
    [InlineData("ELECTION_ADMIN_TOKEN", "geheim123456789")]
    [InlineData("ELECTION_CLUSTER_KEY", "geheim123456789")]
    public void An_invalid_secret_is_reported_without_its_value(string variable, string value)
    {
        var line = Assert.Single(Read("", (variable, value)).Problems);
        Assert.StartsWith(variable, line, StringComparison.Ordinal);
        Assert.DoesNotContain("geheim", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("DATABASE_URL", "postgres://u:p@h/db?colour=red", true)]
    [InlineData("DATABASE_URL", "postgres://u:pass?colour=secret@h/db", false)]
    [InlineData("DATABASE_URL", "postgres://h/db?password=a&colour=b", false)]
    [InlineData("ConnectionStrings__redis", "h:1,colour=red,password=a", true)]
    [InlineData("ConnectionStrings__redis", "h:1,password=a,b,colour=c", false)]
    [InlineData("ConnectionStrings__redis", "redis://u:a%2Ccolour@h", false)]
    public void An_unknown_parameter_is_named_unless_it_may_be_part_of_a_password(
        string variable, string value, bool isNamed)
    {
        var line = Assert.Single(Read("", (variable, value)).Problems);

        Assert.Equal(isNamed, line.Contains("colour", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(" 0123456789abcdef")]
    [InlineData("0123456789abcdef ")]
    [InlineData("0123456789abcdef\r")]
    public void An_admin_token_with_leading_or_trailing_whitespace_is_rejected(string token) => Assert.Equal(
        ["ELECTION_ADMIN_TOKEN has leading or trailing whitespace; remove it"],
        Read("", ("ELECTION_ADMIN_TOKEN", token)).Problems);

    [Fact]
    public void An_unreadable_kubeconfig_is_reported_with_its_path()
    {
        var problem = Assert.Single(Read("--store kubernetes --kubeconfig /no/such/file").Problems);
        Assert.StartsWith("--kubeconfig is '/no/such/file': no usable Kubernetes configuration was found (", problem);
        Assert.EndsWith(
            "); run in a pod with a service account, or provide a kubeconfig (KUBECONFIG, or ~/.kube/config)", problem);
    }
}
