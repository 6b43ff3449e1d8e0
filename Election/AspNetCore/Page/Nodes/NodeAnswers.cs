using System.Collections.Concurrent;
using System.Text.Json;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Polls each node for the details that the store does not have: its version and store latency. Polling runs every few
/// seconds, and only while the page has viewers.
/// </summary>
internal sealed class NodeAnswers(PageSettings settings, Watches watches, NodeClient nodes, TimeProvider clock) : BackgroundService
{
    /// <summary>How many members of an election are queried in addition to its leader.</summary>
    public const int MostOfElection = 16;

    private const int MostPlaces = 64;
    private const int AtOnce = 8;

    private static readonly string NotAsked =
        $"Not queried: the page queries only the leader and the first {MostOfElection} members of each election, up to {MostPlaces} nodes";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    /// <summary>Expires quickly, because a live page renews it with every rendering, once per second.</summary>
    private readonly Viewers _viewers = new(clock, TimeSpan.FromSeconds(5));
    private Round _round = new(new Dictionary<Uri, Heard>(), new HashSet<Uri>());

    /// <summary>Returns the latest details of a member. Calling this method also starts or prolongs polling.</summary>
    public NodeView Of(Member member)
    {
        // The nodes of an application that embeds the page do not serve the worker endpoints.
        if (settings.OwnNode is not null)
            return new(null, null);
        _viewers.Look();
        if (NodeClient.Place(member.Address, settings) is not { } place)
            return new(null, member.Address is null ? "This node has no address" : $"Not queried: {PageSettings.WorkerHosts} does not allow this host");
        var round = Volatile.Read(ref _round);
        if (!round.Heard.TryGetValue(place, out var heard))
            return new(null, round.LeftOut.Contains(place) ? NotAsked : "Not queried yet");
        return heard.Answers?.FirstOrDefault(a => a.IsOf(member.Election, member.Id)) is { } answer
            ? new(answer, null)
            : new(null, heard.Trouble ?? $"A different node responded at {place.Authority}");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                await _viewers.UntilLookedAtAsync(stoppingToken);
                await AskAllAsync(stoppingToken);
                await Task.Delay(Period, clock, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping. This is not an error.
        }
    }

    private async Task AskAllAsync(CancellationToken stoppingToken)
    {
        // One request per address is enough, because a worker's response covers all of its elections.
        var snapshots = watches.Snapshots;
        var leaders = snapshots.SelectMany(p => p.Members.Where(p.IsLedBy));
        var places = Places(leaders.Concat(snapshots.SelectMany(p => p.Members.Take(MostOfElection)))).Take(MostPlaces).ToList();
        var heard = new ConcurrentDictionary<Uri, Heard>();
        await Parallel.ForEachAsync(
            places,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = stoppingToken },
            async (place, limit) => heard[place] = await AskAsync(place, limit));
        // Replacing the whole round also drops the results of former members.
        Volatile.Write(ref _round, new Round(heard, Places(snapshots.SelectMany(p => p.Members)).Except(places).ToHashSet()));
    }

    private IEnumerable<Uri> Places(IEnumerable<Member> members) => members.Select(m => NodeClient.Place(m.Address, settings)).OfType<Uri>().Distinct();

    private async Task<Heard> AskAsync(Uri place, CancellationToken cancellationToken)
    {
        try
        {
            return new(await nodes.AskAsync(place, NodeClient.Short, cancellationToken), null);
        }
        catch (Exception exception) when (exception is HttpRequestException or JsonException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new(null, exception is OperationCanceledException ? "The node did not respond within 1 s" : "The node could not be queried");
        }
    }

    private sealed record Round(IReadOnlyDictionary<Uri, Heard> Heard, IReadOnlySet<Uri> LeftOut);

    private sealed record Heard(IReadOnlyList<NodeAnswer>? Answers, string? Trouble);
}

/// <summary>The details of a node, or the reason why they are unavailable.</summary>
internal sealed record NodeView(NodeAnswer? Answer, string? Trouble);
