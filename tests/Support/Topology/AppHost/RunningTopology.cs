using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.AppHost;

/// <summary>
/// Runs the whole AppHost through Aspire's testing builder, with random ports and no Aspire dashboard.
/// </summary>
internal sealed partial class RunningTopology : IAsyncDisposable
{
    /// <summary>
    /// The HTTP timeout is short, because Aspire's proxy accepts a request for a replica that is not listening yet and
    /// never responds.
    /// </summary>
    private readonly HttpClient http =
        new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(3) };
    private readonly Uri workerAddress;

    /// <summary>
    /// Killed incarnations remain members until they time out, and on Windows each connection attempt to one takes
    /// seconds.
    /// </summary>
    private readonly HashSet<string> killed = [];

    private RunningTopology(DistributedApplication application)
    {
        Application = application;
        using var client = application.CreateHttpClient("worker");
        workerAddress = client.BaseAddress!;
    }

    public DistributedApplication Application { get; }

    public static Task<RunningTopology> StartAsync(params string[] args) => StartAsync(args, _ => { });

    public static async Task<RunningTopology> StartAsync(
        string[] args, Action<IResourceBuilder<DotnetProjectResource>> configureWorker)
    {
        // Aspire's version check would query the package feed. Finding the store servers can download them, which has a
        // separate timeout.
        args = [.. MachineServers.Prefer(args), "--ASPIRE_VERSION_CHECK_DISABLED=true"];
        using var timeout = new CancellationTokenSource(Wait.Startup);
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(args, timeout.Token);
        configureWorker(builder.CreateResourceBuilder<DotnetProjectResource>("worker"));
        var application = await builder.BuildAsync(timeout.Token);
        try
        {
            await application.StartAsync(timeout.Token);
            return new RunningTopology(application);
        }
        catch
        {
            await application.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Waits until the given number of replicas are running, each lists itself as a member, and all agree on one leader
    /// with a term above <paramref name="afterTerm"/>. Returns each replica's view of the election.
    /// </summary>
    public Task<IReadOnlyList<ElectionView>> WaitForAgreementAsync(int replicas, long afterTerm = 0) =>
        Wait.UntilAsync<IReadOnlyList<ElectionView>>(
            $"{replicas} replicas agree on one leader after term {afterTerm}",
            Wait.Startup,
            async () =>
            {
                var views = await ViewsAsync();
                var leaders = views.Where(v => v.IsLeader).ToList();
                await AssertNoSplitBrainAsync(leaders);
                var agreed = views.Count == replicas
                    && leaders is [var leader]
                    && leader.Term > afterTerm
                    && views.All(v => v.Leader is { } seen && seen.NodeId == leader.NodeId && seen.Term == leader.Term)
                    && views.All(v => v.Members.Any(m => m.InstanceId == v.InstanceId));
                return (agreed ? views : null, string.Join(" | ", views));
            });

    public Task<IReadOnlyList<JobView>> WaitForJobsAsync(
        ElectionView replica, string description, Func<IReadOnlyList<JobView>, bool> predicate) =>
        Wait.UntilAsync<IReadOnlyList<JobView>>(description, Wait.Startup, async () =>
        {
            var jobs = await http.GetFromJsonAsync<JobView[]>(new Uri(replica.Address, "/jobs")) ?? [];
            return (predicate(jobs) ? jobs : null, string.Join(" | ", jobs.AsEnumerable()));
        });

    /// <summary>Waits until a replica serves products that were cached in the given term or a later one.</summary>
    public Task<ProductsView> WaitForProductsAsync(ElectionView replica, long term) =>
        Wait.UntilAsync<ProductsView>($"{replica.NodeId} serves the products of term {term}", Wait.Startup, async () =>
        {
            var cached = await http.GetFromJsonAsync<ProductsView>(new Uri(replica.Address, "/products"));
            return (cached?.Term >= term ? cached : null, $"{cached}");
        });

    /// <summary>Waits until the HTML of the election page names this leader and its term.</summary>
    public Task WaitUntilPageShowsAsync(ElectionView leader) =>
        Wait.UntilAsync<string>($"the page shows {leader.NodeId} in term {leader.Term}", Wait.Startup, async () =>
        {
            var html = await http.GetStringAsync(Application.GetEndpoint("dashboard", "http"));
            // Search only the summary of the election page, because its timeline also lists earlier leaders and terms.
            var facts = FactsInPage().Match(html).Value;
            var shown = facts.Contains($"<span class=\"name\">{leader.NodeId}</span>", StringComparison.Ordinal)
                && facts.Contains($"data-term=\"{leader.Term}\"", StringComparison.Ordinal);
            return (shown ? facts : null, facts);
        });

    /// <summary>Waits until the HTML of the partitions on the election page matches, and returns it.</summary>
    public Task<string> WaitForPartitionsAsync(string description, Func<string, bool> predicate) =>
        Wait.UntilAsync<string>(description, Wait.Startup, async () =>
        {
            var html = await http.GetStringAsync(Application.GetEndpoint("dashboard", "http"));
            var section = PartitionsInPage().Match(html).Value;
            return (predicate(section) ? section : null, section);
        });

    /// <summary>Kills the process of a replica, so that it cannot release its lease.</summary>
    public async Task KillAsync(ElectionView replica)
    {
        using var process = Process.GetProcessById(await ProcessIdAsync("worker", replica.NodeId));
        // The worker is a child process if Aspire started it with `dotnet run`.
        process.Kill(entireProcessTree: true);
        killed.Add(replica.InstanceId);
    }

    /// <summary>Returns the ID of the process that Aspire started for a resource, or for one of its replicas.</summary>
    public async Task<int> ProcessIdAsync(string resource, string? replica = null)
    {
        return IdOf(await Application.ResourceNotifications
            .WaitForResourceAsync(resource, e => (replica is null || e.ResourceId == replica) && IdOf(e) > 0)
                .WaitAsync(Wait.Startup));

        static int IdOf(ResourceEvent change) =>
            Convert.ToInt32(
                change.Snapshot.Properties.FirstOrDefault(p => p.Name == "executable.pid")?.Value,
                CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await Application.DisposeAsync();
    }

    /// <summary>
    /// The replicas are queried one after another, so two of them can claim different terms around a handover. The
    /// newer term has then begun, and the older leader must have stepped down before it is queried again.
    /// </summary>
    private async Task AssertNoSplitBrainAsync(List<ElectionView> leaders)
    {
        Assert.Distinct(leaders.Select(leader => leader.Term));
        var newest = leaders.MaxBy(leader => leader.Term);
        foreach (var older in leaders.Where(leader => leader != newest))
        {
            var current = await ViewAsync(older.Address);
            Assert.False(
                current.IsLeader && current.Term == older.Term,
                $"{older.NodeId} still leads term {older.Term}, although {newest!.NodeId} leads term {newest.Term}.");
        }
    }

    private async Task<ElectionView> ViewAsync(Uri address)
    {
        var elections = await http.GetFromJsonAsync<ElectionView[]>(new Uri(address, "/election"));
        return elections![0] with { Address = address };
    }

    private async Task<IReadOnlyList<ElectionView>> ViewsAsync()
    {
        var one = await ViewAsync(workerAddress);
        var views = new List<ElectionView>();
        foreach (var member in one.Workers.Where(m => m.Address is not null && !killed.Contains(m.InstanceId)))
        {
            try
            {
                views.Add(await ViewAsync(new Uri(member.Address!)));
            }
            catch (HttpRequestException)
            {
                // A member that has just died is still listed, but does not respond.
            }
        }

        // A restarted replica can respond at the address of its previous incarnation as well.
        return [.. views.DistinctBy(v => v.InstanceId)];
    }

    [GeneratedRegex("<dl class=\"facts\">.*?</dl>", RegexOptions.Singleline)]
    private static partial Regex FactsInPage();

    [GeneratedRegex("<section class=\"partitions\".*?</section>", RegexOptions.Singleline)]
    private static partial Regex PartitionsInPage();
}
