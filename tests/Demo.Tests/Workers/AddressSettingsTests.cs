using AspireElection.Workers.Settings;
using static AspireElection.Tests.Workers.TestSettings;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the settings that determine a worker's node ID and addresses.</summary>
public sealed class AddressSettingsTests
{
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
}
