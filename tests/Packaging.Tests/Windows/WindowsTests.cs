using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using AspireElection.Tests.Packages;

namespace AspireElection.Tests.Windows;

/// <summary>
/// Runs the library on the Windows runtime. Wine enforces the file sharing rules of Windows, but it is not Windows.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed partial class WindowsTests(Wine wine) : IClassFixture<Wine>
{
    [Fact]
    public async Task The_file_store_passes_its_conformance_and_file_sharing_tests()
    {
        await wine.RequireAsync();

        var results = await RunQuickTestsAsync("Election.Tests", "Files.FileConformance", "Files.SharedFileTests");

        // A few conformance tests are skipped because they do not apply to the file store or to Wine.
        Assert.True(results["Skip"].Count() * 10 < results["Pass"].Count(), string.Join('\n', results["Skip"]));
        // The rename request test runs only on the Windows runtime, so it must pass here.
        Assert.Contains("Windows_accepts_the_memory_layout_of_the_file_rename_structure", results["Pass"]);
    }

    /// <remarks>
    /// Each row is a separate process, which must end before its first garbage collection. That rules out the
    /// folder Core and the histories. Tests that start <c>dotnet</c> or read the checkout cannot run either.
    /// </remarks>
    [Theory]
    [InlineData("Election.Tests", "AspNetCore.AdminApiTests", "AspNetCore.AuthorizationTests")]
    [InlineData("Election.Tests", "Page.*")]
    [InlineData("Election.Tests", "Stores.*")]
    [InlineData("Election.Tests", "Testing.*")]
    [InlineData("Election.Tests", "Diagnostics.*")]
    [InlineData("Election.Tests", "Migrations.*")]
    [InlineData("Election.Tests", "Platforms.*")]
    [InlineData("Demo.Tests", "Workers.HttpTests", "Workers.SettingsTests")]
    [InlineData("Demo.Tests", "Workers.AddressSettingsTests", "Workers.InvalidSettingsTests")]
    public async Task The_quick_tests_pass_on_the_Windows_runtime(string project, params string[] classes)
    {
        await wine.RequireAsync();

        var results = await RunQuickTestsAsync(project, classes);

        Assert.NotEmpty(results["Pass"]);
    }

    [Theory]
    [InlineData("FileShop", ".UseFile()")]
    [InlineData(
        "SqliteShop",
        ".UseSql(_ => new Microsoft.Data.Sqlite.SqliteConnection(\"Data Source=shop.db\"))")]
    public async Task The_readme_example_elects_one_leader_and_fails_over_when_it_is_killed(string name, string store)
    {
        await wine.RequireAsync();
        var program = await BuildExampleAsync("README.md", name, store);
        using WindowsProcess first =
            wine.Start(program, []), second = wine.Start(program, []), third = wine.Start(program, []);
        WindowsProcess[] nodes = [first, second, third];
        await Task.WhenAll(nodes.Select(node => node.WaitForOutputAsync("Application started")));

        await UntilAsync(() => JobRuns().Count >= 2, "a leader runs the job twice");
        var (leader, token) = JobRuns()[^1];
        var killedAt = Stopwatch.GetTimestamp();
        leader.Kill();
        await UntilAsync(
            () => JobRuns().Count(run => run.Node != leader && run.Token > token) >= 2,
            "another node runs the job twice");

        var successor = nodes.SelectMany(node => node.Lines)
            .First(line => line.ReceivedAt > killedAt && line.Text.Contains("became leader", StringComparison.Ordinal));
        var failover = Stopwatch.GetElapsedTime(killedAt, successor.ReceivedAt);
        TestContext.Current.TestOutputHelper?.WriteLine($"Replaced after {failover.TotalMilliseconds:0} ms");
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(1), failover, "The failover");

        // Two leaders would share a fencing token, or run the job alternately under different tokens.
        var runs = JobRuns();
        Assert.All(runs.GroupBy(run => run.Token), term => Assert.Single(term.DistinctBy(run => run.Node)));
        Assert.Equal(runs.Select(run => run.Token).Order(), runs.Select(run => run.Token));

        Task UntilAsync(Func<bool> condition, string what) =>
            Wait.UntilAsync(
                condition, what, () => string.Join("\n\n", nodes.Select(node => node.Output)), WindowsProcess.Timeout);

        List<(WindowsProcess Node, long Token)> JobRuns() =>
        [
            .. from node in nodes
               from line in node.Lines
               let match = FencingToken().Match(line.Text)
               where match.Success
               orderby line.ReceivedAt
               select (node, long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)),
        ];
    }

    [Fact]
    public async Task Partitions_continue_from_their_checkpoints_after_a_join_and_after_a_kill()
    {
        await wine.RequireAsync();
        var folder = Wine.WindowsPath(Path.Combine(wine.Scratch, "partitions"));
        var program = await BuildExampleAsync("docs/guides/partitions.md", "FeedShop", $".UseFile(@\"{folder}\")");
        using var first = wine.Start(program, []);
        await UntilStartedAsync(first, 8);

        using var second = wine.Start(program, []);
        await UntilStartedAsync(second, 4);
        first.Kill();
        await UntilStartedAsync(second, 8);

        Assert.DoesNotContain(Starts(second), start => start.Groups["position"].Value == "0");

        static IEnumerable<Match> Starts(WindowsProcess node) => PartitionStart().Matches(node.Output);

        static Task UntilStartedAsync(WindowsProcess node, int count) => Wait.UntilAsync(
            () => Starts(node).DistinctBy(start => start.Groups["index"].Value).Count() >= count,
            $"{count} partitions have started",
            () => node.Output,
            WindowsProcess.Timeout);
    }

    [Fact]
    public async Task NightlyJob_resolves_its_IANA_time_zone_when_ICU_is_available()
    {
        await wine.RequireAsync();
        using var database = new TcpListener(IPAddress.Loopback, 0);
        using var sample = StartNightlyJob(database, Wine.WithIcu);

        // The schedule is created before the host, whose start then waits for a database that never responds.
        await sample.WaitForOutputAsync("waiting for job 'migrations'");
    }

    [Theory]
    [InlineData("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "globalization-invariant mode")]
    [InlineData("DOTNET_SYSTEM_GLOBALIZATION_USENLS", "ICU is not loaded")]
    public async Task NightlyJob_names_the_cause_when_it_cannot_resolve_its_time_zone(string variable, string cause)
    {
        await wine.RequireAsync();
        using var database = new TcpListener(IPAddress.Loopback, 0);
        using var sample = StartNightlyJob(database, (variable, "1"));

        await sample.WaitForOutputAsync(cause);

        Assert.Contains("The time zone 'Europe/Berlin' was not found", sample.Output);
    }

    [GeneratedRegex(@"fencing token is (\d+)")]
    private static partial Regex FencingToken();

    [GeneratedRegex(@"Partition (?<index>\d) of 8 continues at (?<position>\d+)")]
    private static partial Regex PartitionStart();

    /// <summary>Asserts that each test of the classes passes or skips itself. Returns the methods by result.</summary>
    private async Task<ILookup<string?, string?>> RunQuickTestsAsync(string project, params string[] classes)
    {
        await QuickTests.BuildAsync(project);
        var assembly = Command.AssemblyPath(project);
        var filter = classes.SelectMany(name => new[] { "-class", $"AspireElection.Tests.{name}" }).ToList();
        filter.AddRange(["-class-", "*.Histories.*"]);
        var report = Path.Combine(wine.Scratch, $"{Guid.NewGuid():N}.xml");

        using var runner = wine.Start(
            assembly, [.. filter, "-result-xml", Wine.WindowsPath(report)], ("TIMING_BOUNDS", "0"), Wine.WithIcu);
        var onLinux = await Command.SucceedAsync("dotnet", [assembly, "-noColor", "-list", "methods", .. filter]);

        Assert.True(await runner.WaitForExitAsync() == 0, runner.Output);
        var results = XDocument.Load(report).Descendants("test")
            .ToLookup(test => (string?)test.Attribute("result"), test => (string?)test.Attribute("method"));
        Assert.All(classes, name => Assert.Contains(name.TrimEnd('*'), onLinux, StringComparison.Ordinal));
        var expected = onLinux.Split('\n')
            .Where(line => line.Contains("AspireElection.Tests.", StringComparison.Ordinal))
            .Select(name => name.Split('.')[^1]);
        Assert.Empty(expected.Except(results["Pass"]).Except(results["Skip"]));
        return results;
    }

    /// <summary>
    /// Starts the NightlyJob sample. It needs no response from its database to start, so a plain TCP listener can
    /// replace PostgreSQL.
    /// </summary>
    private WindowsProcess StartNightlyJob(TcpListener database, (string, string) variable)
    {
        database.Start();
        var connection = $"Host=127.0.0.1;Port={((IPEndPoint)database.LocalEndpoint).Port};Username=shop";
        return wine.Start(Command.AssemblyPath("NightlyJob"), [], ("ConnectionStrings__shop", connection), variable);
    }

    /// <summary>
    /// Builds a page's first example against the existing assemblies, so the checkout's build output stays untouched.
    /// </summary>
    private async Task<string> BuildExampleAsync(string page, string name, string store)
    {
        var directory = Directory.CreateDirectory(Path.Combine(wine.Scratch, name)).FullName;
        var source = CodeBlocks.Read(page, "csharp").First();
        Assert.Contains(".UseFile()", source, StringComparison.Ordinal);
        await File.WriteAllTextAsync(
            Path.Combine(directory, "Program.cs"), source.Replace(".UseFile()", store, StringComparison.Ordinal));
        var driver = PackageFeed.Current("Microsoft.Data.Sqlite").Split('/');
        await File.WriteAllTextAsync(Path.Combine(directory, $"{name}.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <UseAppHost>false</UseAppHost>
                <RunAnalyzers>false</RunAnalyzers>
                <StaticWebAssetsEnabled>false</StaticWebAssetsEnabled>
              </PropertyGroup>
              <ItemGroup>
                <Reference Include="{AppContext.BaseDirectory}AspireElection.Core.dll" />
                <Reference Include="{AppContext.BaseDirectory}Cronos.dll" />
                <Reference Include="{AppContext.BaseDirectory}AspireElection.Sql.dll" />
                <PackageReference Include="{driver[0]}" Version="{driver[1]}" />
              </ItemGroup>
            </Project>
            """);
        var output = Path.Combine(directory, "out");
        await Command.SucceedAsync("dotnet", ["build", directory, "--output", output, "--disable-build-servers"]);
        return Path.Combine(output, $"{name}.dll");
    }
}
