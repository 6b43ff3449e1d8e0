using AspireElection.Workers.Settings;

namespace AspireElection.Tests.Workers;

/// <summary>Tests how the worker parses its settings, and the error messages for invalid ones.</summary>
public sealed class SettingsTests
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
            "--peers a=https://h:1",
            "--peers is 'a=https://h:1'; allowed: " +
            "a comma-separated list of id=http://host:port with unique IDs and addresses"
        },
        { "--priority 1 --priority=2", "--priority is specified twice, the second time as '2'; specify it only once" },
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
            "--priority=",
            "--priority is empty; expected: an integer; the node with the highest priority becomes the leader"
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
    [InlineData("nope")]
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
    [InlineData("", "", "file")]
    [InlineData("ConnectionStrings__redis", "localhost:6379", "redis")]
    [InlineData("ConnectionStrings__postgres", "Host=localhost;Username=u", "postgres")]
    [InlineData("DATABASE_URL", "postgres://u@localhost/db", "postgres")]
    public void A_single_connection_string_selects_its_store(string variable, string value, string store) =>
        Assert.Equal(store, Read("", (variable, value)).Settings!.Store.Kind);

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
    public void An_admin_token_may_contain_inner_spaces() =>
        Assert.Equal("0123456789 abcdef", Read("", ("ELECTION_ADMIN_TOKEN", "0123456789 abcdef")).Settings!.AdminToken);

    [Fact]
    public void Flags_override_environment_variables_which_override_appsettings()
    {
        Assert.Equal(3, Priority("--priority 3", "2", "1"));
        Assert.Equal(2, Priority("", "2", "1"));
        Assert.Equal(1, Priority("", "", "1"));
        Assert.Equal(0, Priority("", "", null));

        static int Priority(string flags, string variable, string? appSetting) => SettingsReader.Read(
            flags.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            name => name == "NODE_PRIORITY" ? variable : null,
            key => key == "NODE_PRIORITY" ? appSetting : null).Settings!.Election.Priority;
    }

    [Fact]
    public void A_negative_number_is_parsed_as_a_value_and_not_as_a_flag() =>
        Assert.Equal(-5, Read("--priority -5").Settings!.Election.Priority);

    [Theory]
    [InlineData("500ms", 500)]
    [InlineData("15s", 15_000)]
    [InlineData("1.5s", 1_500)]
    [InlineData("1m", 60_000)]
    [InlineData("01:02:03", 3_723_000)]
    [InlineData("24:00:00", 86_400_000)]
    [InlineData("1440m", 86_400_000)]
    public void Durations_are_parsed_in_all_supported_formats(string text, int milliseconds) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(milliseconds), Read($"--lease-duration {text}").Settings!.Election.LeaseDuration);

    [Theory]
    [InlineData("", "", "http://127.0.0.1:0")]
    [InlineData("--port 81", "", "http://127.0.0.1:81")]
    [InlineData("--urls http://0.0.0.0:81", "", "http://0.0.0.0:81")]
    [InlineData("--urls http://+:81", "", "http://+:81")]
    [InlineData("--urls http://localhost:0", "", "http://127.0.0.1:0")]
    [InlineData("--port 81", "http://127.0.0.1:82", "http://127.0.0.1:81")]
    [InlineData("", "http://127.0.0.1:82;http://[::1]:83", "http://127.0.0.1:82;http://[::1]:83")]
    public void The_listen_URLs_come_from_the_port_and_URL_settings(string flags, string variable, string urls) =>
        Assert.Equal(urls, Read(flags, ("ASPNETCORE_URLS", variable)).Settings!.Urls);

    // PORT is not validated when ASPNETCORE_URLS overrides it. Legacy Docker links set PORT to a tcp:// URL.
    [Theory]
    [InlineData("81")]
    [InlineData("tcp://10.0.0.1:80")]
    public void An_inherited_PORT_does_not_override_ASPNETCORE_URLS(string port) =>
        Assert.Equal(
            "http://127.0.0.1:82", Read("", ("PORT", port), ("ASPNETCORE_URLS", "http://127.0.0.1:82")).Settings!.Urls);

    [Theory]
    [InlineData("8080", "", "", "http://*:8080", "ASPNETCORE_HTTP_PORTS")]
    [InlineData("8080;8081", "", "", "http://*:8080;http://*:8081", "ASPNETCORE_HTTP_PORTS")]
    [InlineData("8080", "", "ASPNETCORE_URLS=http://127.0.0.1:82", "http://127.0.0.1:82", "ASPNETCORE_URLS")]
    [InlineData("8080", "", "PORT=83", "http://*:8080", "ASPNETCORE_HTTP_PORTS")]
    [InlineData("8080", "--urls http://127.0.0.1:84", "", "http://127.0.0.1:84", "--urls")]
    [InlineData("8080", "--port 85", "", "http://127.0.0.1:85", "--port")]
    // ASPNETCORE_HTTP_PORTS is not validated when --port overrides it.
    [InlineData("none", "--port 85", "", "http://127.0.0.1:85", "--port")]
    public void ASPNETCORE_HTTP_PORTS_applies_unless_a_URL_or_the_port_flag_is_set(
        string ports, string flags, string variable, string urls, string source)
    {
        var settings =
            Read(flags, ("ASPNETCORE_HTTP_PORTS", ports), (variable.Split('=')[0], variable.Split('=')[^1])).Settings!;
        Assert.Equal((urls, source), (settings.Urls, settings.UrlsSource));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("80;65536")]
    [InlineData(";")]
    public void An_invalid_ASPNETCORE_HTTP_PORTS_is_reported(string ports) => Assert.Equal(
        [$"ASPNETCORE_HTTP_PORTS is '{ports}'; allowed: 0 to 65535, or a list separated by ';'"],
        Read("", ("ASPNETCORE_HTTP_PORTS", ports)).Problems);

    [Fact]
    public void A_quorum_node_campaigns_under_the_ID_of_the_peer_that_it_claimed()
    {
        var settings = Read(
            "--store quorum --peers a=http://127.0.0.1:7101,b=http://127.0.0.1:7102",
            ("ELECTION_CLUSTER_KEY", "0123456789abcdef")).Settings!;
        PeerSlot.ListenAs(settings, "b", null, []);
        var options = new ElectionOptions();

        settings.ApplyTo(options);

        Assert.Equal("b", options.NodeId);
    }

    [Fact]
    public void The_port_in_the_quorum_peer_list_overrides_ASPNETCORE_HTTP_PORTS()
    {
        var settings = Read(
            "--store quorum --peers a=http://peer-a:7101,b=http://peer-b:7102 --node-id a",
            ("ELECTION_CLUSTER_KEY", "0123456789abcdef"), ("ASPNETCORE_HTTP_PORTS", "8080")).Settings!;
        Assert.Equal(("http://*:7101", "--peers"), (settings.Urls, settings.UrlsSource));
    }

    [Theory]
    [InlineData("10.0.0.7", "10.0.0.7", null)]
    [InlineData("10.0.0.7:81", "10.0.0.7", 81)]
    [InlineData("worker-1", "worker-1", null)]
    [InlineData("worker-1:80", "worker-1", 80)]
    [InlineData("http://worker-1", "worker-1", 80)]
    [InlineData("http://worker-1:82/", "worker-1", 82)]
    [InlineData("fd00::80", "[fd00::80]", null)]
    [InlineData("[fd00::7]:80", "[fd00::7]", 80)]
    public void The_advertised_address_is_parsed_with_or_without_a_port(string given, string host, int? port) =>
        Assert.Equal(new AnnouncedAddress(host, port), Read("", ("NODE_ADDRESS", given)).Settings!.Address);

    [Theory]
    [InlineData("worker", "a=b, service.instance.id=1", "worker-1")]
    [InlineData("worker", "service.instance.id=kqxzvbnm", "worker-kqxzvbnm")]
    [InlineData("", "service.instance.id=2", "HOST-2")]
    [InlineData("worker", "", "HOST")]
    [InlineData("worker", "service.instance.id=", "HOST")]
    [InlineData("worker", "service.instance.id=a%2Fb", "HOST")]
    public void The_default_node_ID_is_the_Aspire_replica_name_or_else_the_host_name(
        string service, string attributes, string node)
    {
        (string, string)[] environment = [("OTEL_SERVICE_NAME", service), ("OTEL_RESOURCE_ATTRIBUTES", attributes)];
        Assert.Equal(
            node.Replace("HOST", Environment.MachineName, StringComparison.Ordinal),
            Read("", environment).Settings!.Election.NodeId);
        Assert.Equal("n1", Read("--node-id n1", environment).Settings!.Election.NodeId);
    }

    [Fact]
    public void In_a_pod_the_node_ID_is_the_pod_name_and_the_location_is_its_namespace_and_node()
    {
        var pod = new Dictionary<string, string>
        {
            ["POD_NAME"] = "worker-7d9-x",
            ["POD_NAMESPACE"] = "shop",
            ["NODE_NAME"] = "machine-3",
        };
        Assert.Equal("worker-7d9-x", Read("", [.. pod.Select(v => (v.Key, v.Value))]).Settings!.Election.NodeId);
        // POD_NAME, POD_NAMESPACE and NODE_NAME also occur outside Kubernetes, so they alone do not prove that the
        // process runs in a pod.
        Assert.Null(DefaultNodeId.GetPodLocation(pod.GetValueOrDefault));
        pod["KUBERNETES_SERVICE_HOST"] = "10.0.0.1";
        Assert.Equal("shop.machine-3", DefaultNodeId.GetPodLocation(pod.GetValueOrDefault));
    }

    [Fact]
    public void An_unreadable_kubeconfig_is_reported_with_its_path()
    {
        var problem = Assert.Single(Read("--store kubernetes --kubeconfig /no/such/file").Problems);
        Assert.StartsWith("--kubeconfig is '/no/such/file': no usable Kubernetes configuration was found (", problem);
        Assert.EndsWith(
            "); run in a pod with a service account, or provide a kubeconfig (KUBECONFIG, or ~/.kube/config)", problem);
    }

    [Theory]
    [InlineData("--node-id d", "--node-id is 'd'; allowed: one of the peer IDs a, b")]
    [InlineData(
        "--node-id a --port 7109",
        "--port is '7109'; omit it or use port 7101, which --peers assigns to a",
        "http://127.0.0.1:7101")]
    [InlineData("--node-id a --port 7109", "--port is '7109'; omit it or use port 7101, which --peers assigns to a")]
    [InlineData(
        "--node-id a --urls http://127.0.0.1:7102",
        "--urls is 'http://127.0.0.1:7102'; omit it or use port 7101, which --peers assigns to a")]
    public void A_node_ID_or_port_that_contradicts_the_peer_list_is_rejected(
        string flags, string line, string urls = "") => Assert.Equal([line], Read(
        $"--store quorum --peers a=http://127.0.0.1:7101,b=http://127.0.0.1:7102 {flags}",
        ("ELECTION_CLUSTER_KEY", "0123456789abcdef"), ("ASPNETCORE_URLS", urls)).Problems);

    [Theory]
    [InlineData("--node-id b", "b", "http://127.0.0.1:7102", false)]
    [InlineData("--node-id b --port 7102", "b", "http://127.0.0.1:7102", false)]
    [InlineData("--node-id c", "c", "http://*:7103", false)]
    [InlineData("", null, "http://127.0.0.1:0", true)]
    public void A_quorum_node_listens_on_its_peer_list_address_or_claims_a_free_entry_if_it_has_no_node_ID(
        string flags, string? node, string urls, bool claims)
    {
        var settings = Read(
            "--store quorum --peers a=http://127.0.0.1:7101,b=http://127.0.0.1:7102,c=http://peer-c:7103 " +
            $"--initial-leader a,b {flags}",
            ("ELECTION_CLUSTER_KEY", "0123456789abcdef")).Settings!;
        Assert.Equal(claims, settings.ClaimsPeer);
        Assert.Equal(urls, settings.Urls);
        if (node is not null)
            Assert.Equal(node, settings.Election.NodeId);
        Assert.Equal(["a", "b"], settings.Quorum!.Cluster.InitialLeaders);
    }

    [Fact]
    public void Help_lists_every_setting()
    {
        Assert.True(Read("--help --nope").Help);
        Assert.All(SettingsTable.All, s =>
            Assert.Contains(s.Flag ?? s.Variable, SettingsTable.Help(), StringComparison.Ordinal));
    }

    private static (WorkerSettings? Settings, IReadOnlyList<string> Problems, bool Help) Read(
        string flags, params (string Name, string Value)[] environment) => SettingsReader.Read(
        flags.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        name => environment.FirstOrDefault(e => e.Name == name).Value,
        _ => null);
}
