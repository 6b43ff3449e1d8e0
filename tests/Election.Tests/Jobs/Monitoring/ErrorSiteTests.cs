using System.Globalization;
using System.Text.Json;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using Cronos;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Jobs.Monitoring;

/// <summary>Tests which stack frames a failed run records.</summary>
public sealed class ErrorSiteTests
{
    private const string Self = "AspireElection.Tests.Jobs.Monitoring.ErrorSiteTests";

    [Fact]
    public async Task The_first_frame_is_the_line_of_the_application_that_called_a_failing_library()
    {
        var state = await RunAsync(ImportAsync);

        var site = Assert.Single(state.View.ErrorSites);
        Assert.Equal("System.InvalidOperationException", site.Type);
        Assert.Matches($@"^{Self}\.ParseSchedule in ErrorSiteTests\.cs:\d+$", site.Frames[0]);
        Assert.StartsWith($"{Self}.ImportAsync in ErrorSiteTests.cs:", site.Frames[1], StringComparison.Ordinal);
        Assert.All(site.Frames, frame => Assert.StartsWith(Self, frame, StringComparison.Ordinal));
        var visible = JsonSerializer.Serialize<object[]>([state, state.LastRuns, $"{state}", $"{state.LastRuns[0]}"]);
        Assert.DoesNotContain(nameof(ParseSchedule), visible, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lambdas_and_local_functions_have_the_names_of_the_source()
    {
        var state = await RunAsync(async () => await Load());

        const string Test = $"{Self}.{nameof(Lambdas_and_local_functions_have_the_names_of_the_source)}";
        Assert.Equal(
            [$"{Test}.Load", Test], state.View.ErrorSites[0].Frames.Take(2).Select(frame => frame.Split(' ')[0]));

        static async Task Load()
        {
            await Task.Yield();
            _ = int.Parse("many", CultureInfo.InvariantCulture);
        }
    }

    [Fact]
    public void The_projects_of_the_application_are_distinguished_from_its_packages() =>
        Assert.Equal(["WebApp"], ApplicationAssemblies.Select(["WebApp", "Npgsql", "AspireElection.Core"]));

    [Fact]
    public async Task The_latest_three_errors_that_differ_in_type_or_frames_are_kept()
    {
        Func<Task> timeout = () => throw new TimeoutException($"{Guid.NewGuid()}");

        var state = await RunAsync(
            () => throw new IOException(),
            timeout,
            () => throw new FormatException(),
            () => throw new FormatException(),
            timeout,
            timeout);

        Assert.Equal(
            ["System.FormatException", "System.FormatException", "System.TimeoutException"],
            state.View.ErrorSites.Select(site => site.Type));
        Assert.Equal(
            [false, true, true, true, true, true], state.LastRuns.Select(r => state.View.FindSite(r) is not null));
    }

    [Theory]
    [InlineData("{")]
    [InlineData("""[null, {"type":null,"frames":["a"]}, {"type":"a","frames":[]}, {"type":"a","frames":[null]}]""")]
    public void A_damaged_list_of_frames_is_ignored(string json) => Assert.Empty(ErrorSite.FromJson(json)!);

    /// <summary>Runs a job once for each function, and returns its stored state.</summary>
    private static async Task<JobState> RunAsync(params Func<Task>[] runs)
    {
        await using var test = new TestElection();
        var remaining = new Queue<Func<Task>>(runs);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection("shop").UseStore(test)
            .AddLeaderJob("import", JobSchedule.Manual, (_, _) => remaining.Dequeue()(), JobRetry.Never);
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.GetElection("shop");
        await test.LeadAsync(node);
        foreach (var _ in runs)
            await test.RunJobAsync(node, "import");

        var state = Assert.Single(await node.GetJobsAsync());
        await host.StopAsync();
        return state;
    }

    private static async Task ImportAsync()
    {
        await Task.Yield();
        try
        {
            ParseSchedule();
        }
        catch (FormatException invalid)
        {
            throw new InvalidOperationException("The import failed.", invalid);
        }
    }

    private static void ParseSchedule() => CronExpression.Parse("never");
}
