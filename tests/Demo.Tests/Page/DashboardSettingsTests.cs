using AspireElection.Dashboard;
using AspireElection.Stores.Files;

namespace AspireElection.Tests.Page;

/// <summary>Tests the settings of the standalone page and their error messages.</summary>
public sealed class DashboardSettingsTests
{
    private const string Names = "comma-separated election names, each 1 to 128 characters of A-Z a-z 0-9 . _ -";
    private const string Hosts = "names, *.example.org, addresses or ranges such as 10.0.0.0/8, comma separated";

    [Theory]
    [InlineData("--store memory", "--store is 'memory'; allowed: redis, postgres, etcd, kubernetes, file, quorum")]
    [InlineData("--lock-name a,b/c", $"--lock-name is 'b/c'; allowed: {Names}")]
    [InlineData("--lock-name", $"--lock-name has no value; expected: {Names}")]
    [InlineData("--port 65536", "--port is '65536'; allowed: 0 to 65535, where 0 selects a free port")]
    [InlineData(
        "--node-id a",
        "--node-id is not a known flag; allowed: --store --lock-name --lock-dir --port --urls --page-hosts " +
        "--worker-hosts --peers --initial-leader --kubeconfig --namespace")]
    [InlineData("--worker-hosts 10.0.0.0/33", $"--worker-hosts is '10.0.0.0/33'; allowed: {Hosts}")]
    [InlineData("--worker-hosts a,,b", $"--worker-hosts is 'a,,b'; allowed: {Hosts}")]
    [InlineData("--page-hosts http://a", $"--page-hosts is 'http://a'; allowed: {Hosts}")]
    [InlineData("--page-hosts *", $"--page-hosts is '*'; allowed: {Hosts}")]
    public void Invalid_flag_is_reported_with_its_value_and_the_allowed_values(string flags, string line) =>
        Assert.Equal([line], Read(flags).Problems);

    [Theory]
    [InlineData("ConnectionStrings__redis", "host:6379,password=geheim", "redis", "redis at host:6379")]
    [InlineData("DATABASE_URL", "postgres://u:geheim@[::1]:6543/db", "postgres", "postgres at ::1:6543, database db")]
    [InlineData("PORT", "81", "file", "file in DEFAULT")]
    public void Store_location_is_displayed_without_the_password(
        string variable, string value, string kind, string place)
    {
        var settings = Read("--lock-name a,b,a", (variable, value)).Settings!;
        Assert.Equal(kind, settings.Store.Kind);
        Assert.Equal(
            place.Replace("DEFAULT", FileStore.DefaultFolder, StringComparison.Ordinal), settings.Store.Description);
        Assert.Equal(["a", "b"], settings.Elections);
        // The PORT variable is meant for a worker, so the page ignores it.
        Assert.Equal("http://127.0.0.1:0", settings.Urls);
    }

    [Fact]
    public void Too_short_admin_token_is_rejected_without_being_printed()
    {
        var (settings, problems) =
            Read("", ("DASHBOARD_ADMIN_TOKEN", "geheim"), ("ELECTION_ADMIN_TOKEN", "auch geheim"));
        Assert.Null(settings);
        Assert.Equal(
            [
                "DASHBOARD_ADMIN_TOKEN has 6 characters; allowed: at least 16",
                "ELECTION_ADMIN_TOKEN has 11 characters; allowed: at least 16",
            ],
            problems);
    }

    [Fact]
    public void Worker_admin_token_that_is_invalid_in_an_HTTP_header_is_rejected() => Assert.Equal(
        ["ELECTION_ADMIN_TOKEN has leading or trailing whitespace; remove it"],
        Read(
            "",
            ("DASHBOARD_ADMIN_TOKEN", " a page token of some length"),
            ("ELECTION_ADMIN_TOKEN", "a worker token of length ")).Problems);

    [Theory]
    [InlineData("", "", false)]
    [InlineData("--port 81", "", false)]
    [InlineData("--urls http://localhost:81;http://127.0.0.2:81;http://[::1]:81", "", false)]
    [InlineData("--port 81", "ASPNETCORE_HTTP_PORTS=8080", false)]
    [InlineData("", "ASPNETCORE_HTTP_PORTS=8080", true)]
    [InlineData("--urls http://localhost:81;http://0.0.0.0:82", "", true)]
    [InlineData("--urls http://+:81", "", true)]
    [InlineData("--page-hosts elections.example.org", "", true)]
    public void Page_that_is_reachable_from_other_machines_discards_the_admin_tokens(
        string flags, string variable, bool isPublic)
    {
        var tokens = new[]
        {
            ("DASHBOARD_ADMIN_TOKEN", "a page token of some length"),
            ("ELECTION_ADMIN_TOKEN", "a worker token of length"),
        };
        var settings = Read(flags, [.. tokens, (variable.Split('=')[0], variable.Split('=')[^1])]).Settings!;
        Assert.Equal(isPublic, settings.IsPublic);
        Assert.Equal(
            isPublic ? (null, null) : ("a page token of some length", "a worker token of length"),
            (settings.Admin.Page, settings.Admin.Workers));
    }

    [Fact]
    public void Help_flag_suppresses_validation_errors()
    {
        var (settings, problems) = Read("--help --nope");
        Assert.Null(settings);
        Assert.Empty(problems);
        Assert.Contains("--lock-dir", DashboardSettings.CommandLine.Help, StringComparison.Ordinal);
    }

    private static (DashboardSettings? Settings, IReadOnlyList<string> Problems) Read(
        string flags, params (string Name, string Value)[] environment)
    {
        var problems = new List<string>();
        var settings = DashboardSettings.Read(
            flags.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            name => environment.FirstOrDefault(e => e.Name == name).Value,
            problems);
        return (settings, problems);
    }
}
