using System.Collections.Concurrent;
using System.Text.Json;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Polls each node for the details that the store does not have: its version and store latency. Polling runs every few
/// seconds, and only while the election page has viewers.
/// </summary>
internal sealed class WorkerDetailsPoller(
    PageSettings settings, ElectionMonitors monitors, NodeClient nodes, TimeProvider clock) : BackgroundService
{
    /// <summary>
    /// How many members of an election, in addition to its leader, are queried for their version and store latency.
    /// </summary>
    public const int MaxMembersPerElection = 16;

    private const int MaxNodes = 64;
    private const int MaxConcurrency = 8;

    private static readonly string NotQueried =
        $"Not queried: the page queries only the leader and the first {MaxMembersPerElection} members of each " +
        $"election, up to {MaxNodes} nodes";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Tracks whether the election page has viewers. A view expires quickly, because an open page records a new one
    /// with every rendering, once per second.
    /// </summary>
    private readonly ViewerActivity _viewers = new(clock, TimeSpan.FromSeconds(5));
    private Round _round = new(new Dictionary<Uri, PollResult>(), new HashSet<Uri>());

    /// <summary>
    /// Returns the latest version and store latency of a member. Calling this method also starts or prolongs the
    /// polling of the nodes.
    /// </summary>
    public WorkerDetailsResult Get(Member member)
    {
        if (!settings.QueriesNodes)
            return new(null, null);
        _viewers.RecordView();
        if (NodeClient.QueryUrl(member.Address, settings) is not { } baseUrl)
            return new(
                null,
                member.Address is null
                    ? "This node has no address"
                    : $"Not queried: {PageSettings.WorkerHosts} does not allow this host");
        var round = Volatile.Read(ref _round);
        if (!round.Results.TryGetValue(baseUrl, out var result))
            return new(null, round.Skipped.Contains(baseUrl) ? NotQueried : "Not queried yet");
        return result.Details?.FirstOrDefault(a => a.Matches(member.Election, member.Id)) is { } details
            ? new(details, null)
            : new(null, result.Error ?? $"A different node responded at {baseUrl.Authority}");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                await _viewers.WaitForViewerAsync(stoppingToken);
                await PollAllAsync(stoppingToken);
                await Task.Delay(PollInterval, clock, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping. This is not an error.
        }
    }

    private async Task PollAllAsync(CancellationToken stoppingToken)
    {
        // One request per address is enough, because a worker's response covers all of its elections.
        var snapshots = monitors.Snapshots;
        var leaders = snapshots.SelectMany(p => p.Members.Where(p.IsLedBy));
        var baseUrls = BaseUrls(leaders.Concat(snapshots.SelectMany(p => p.Members.Take(MaxMembersPerElection))))
            .Take(MaxNodes)
            .ToList();
        var results = new ConcurrentDictionary<Uri, PollResult>();
        await Parallel.ForEachAsync(
            baseUrls,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = stoppingToken },
            async (baseUrl, token) => results[baseUrl] = await PollAsync(baseUrl, token));
        // Replacing all results of the previous polling round also drops the results of former members.
        Volatile.Write(
            ref _round,
            new Round(results, BaseUrls(snapshots.SelectMany(p => p.Members)).Except(baseUrls).ToHashSet()));
    }

    private IEnumerable<Uri> BaseUrls(IEnumerable<Member> members) =>
        members.Select(m => NodeClient.QueryUrl(m.Address, settings)).OfType<Uri>().Distinct();

    private async Task<PollResult> PollAsync(Uri baseUrl, CancellationToken cancellationToken)
    {
        try
        {
            return new(await nodes.GetDetailsAsync(baseUrl, NodeClient.PollTimeout, cancellationToken), null);
        }
        catch (Exception exception)
            when (exception is HttpRequestException or JsonException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new(
                null,
                exception is OperationCanceledException
                    ? "The node did not respond within 1 s"
                    : "The node could not be queried");
        }
    }

    private sealed record Round(IReadOnlyDictionary<Uri, PollResult> Results, IReadOnlySet<Uri> Skipped);

    private sealed record PollResult(IReadOnlyList<WorkerDetails>? Details, string? Error);
}

/// <summary>The version and store latency of a node, or the reason why they are unavailable.</summary>
internal sealed record WorkerDetailsResult(WorkerDetails? Details, string? Error);
