using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Rounds;

/// <summary>
/// Two processes of one elector, of which one leads and one waits. In each round the leadership ends, and the time until the other one leads
/// is taken. A round that fails is counted, and the next begins with new processes.
/// </summary>
/// <param name="elector">Who elects.</param>
/// <param name="what">The row of the table: in <see cref="Names.Resigned"/> the leader resigns, in any other it is killed.</param>
internal sealed class Pair(Elector elector, string what) : IAsyncDisposable
{
    private const int MostFailures = 3;

    private readonly List<double> _milliseconds = [];
    private Elector _elector = elector;
    private ContenderProcess? _leader;
    private ContenderProcess? _follower;
    private ContenderProcess? _voter;
    private int _failed;

    /// <summary>Whether each round has an election of its own.</summary>
    public bool BeginsAnew { get; init; }

    public bool GivesUp => _failed >= MostFailures;

    /// <summary>Why the last round failed that did.</summary>
    public string? Trouble { get; private set; }

    /// <summary>A quick run compares the library with a lock of PostgreSQL: its wait is the server's own, and so the steadiest.</summary>
    public Figure Figure => new(_elector.Figure(what), "ms", _milliseconds)
    {
        Failed = _failed,
        Peer = _elector.Name == Names.Own && what == Names.Resigned ? Names.Of(Names.Postgres, Names.Lock, what) : null,
    };

    /// <summary>One leads and one waits.</summary>
    /// <param name="warmUp">How often a new follower gets the seat and gives it back: code that runs for the first time is slow.</param>
    public Task PrepareAsync(int warmUp) => TryAsync(async () =>
    {
        if (BeginsAnew)
            await DisposeAsync();
        if (_leader is null)
            await BeginAsync();
        var handOvers = _follower is null ? 2 * warmUp : 0;
        _follower ??= new ContenderProcess(_elector, _leader!.Node == "a" ? "b" : "a");
        await _follower.StandAsync();
        for (var i = 0; i < handOvers; i++)
        {
            await HandOverAsync();
            await _follower.StandAsync();
        }
    });

    /// <summary>The round itself; nothing where preparing failed.</summary>
    public Task MeasureAsync() => TryAsync(async () =>
    {
        if (_follower is not null)
            _milliseconds.Add(await (what == Names.Resigned ? HandOverAsync() : KillAsync()));
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var process in new[] { _follower, _leader, _voter }.OfType<ContenderProcess>())
            await process.DisposeAsync();
        _leader = _follower = _voter = null;
    }

    private async Task BeginAsync()
    {
        _elector = _elector.Anew();
        _leader = new ContenderProcess(_elector, "a");
        if (_elector.Store == Names.Quorum)
        {
            _voter = new ContenderProcess(_elector with { Kind = "voter" }, "voter");
            await _voter.StandAsync();
        }

        await _leader.LeadAsync();
    }

    private async Task<double> HandOverAsync()
    {
        var gap = await UntilFollowerLeadsAsync(await _leader!.ResignAsync());
        await _leader.ResignedAsync();
        (_leader, _follower) = (_follower, _leader);
        return gap;
    }

    private async Task<double> KillAsync()
    {
        var gap = await UntilFollowerLeadsAsync(_leader!.Kill());
        await _leader.DisposeAsync();
        (_leader, _follower) = (_follower, null);
        return gap;
    }

    private async Task<double> UntilFollowerLeadsAsync(long endedAt)
    {
        var gap = (await _follower!.LeadsAsync() - endedAt) / 1e6;
        // As after a machine that stood still for a lease. Each round from here on would read the line of the one before.
        return gap >= 0 ? gap : throw new InvalidOperationException($"the follower led {-gap:0} ms before the round");
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            if (!GivesUp)
                await step();
        }
        catch (Exception exception) when (exception is TimeoutException or IOException or InvalidOperationException)
        {
            _failed++;
            Trouble = exception.Message;
            await DisposeAsync();
        }
    }
}
