using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Rounds;

/// <summary>
/// A leader process and a follower process of one library on one store. Each benchmark round ends the leadership and
/// measures the time until the follower leads. A failed round is counted, and the next round starts with new processes.
/// </summary>
/// <param name="elector">The library and store to measure.</param>
/// <param name="measurement">
/// The row of the results table. The leader resigns for <see cref="Names.Resigned"/> and is killed for any other row.
/// </param>
internal sealed class Pair(Elector elector, string measurement) : IAsyncDisposable
{
    private const int MaxFailures = 3;

    private readonly List<double> _milliseconds = [];
    private Elector _elector = elector;
    private ContenderProcess? _leader;
    private ContenderProcess? _follower;
    private ContenderProcess? _voter;
    private int _failed;

    /// <summary>Whether each benchmark round uses a new election.</summary>
    public bool UsesNewElectionPerRound { get; init; }

    /// <summary>The library to compare with, or null for the default. See <see cref="Figure"/>.</summary>
    public Elector? Baseline { get; init; }

    public bool HasGivenUp => _failed >= MaxFailures;

    /// <summary>The error message of the most recent failed benchmark round.</summary>
    public string? LastError { get; private set; }

    /// <summary>
    /// The measured handover or failover times. A <c>--quick</c> run uses a PostgreSQL lock as the baseline for this
    /// library: that lock waits inside the server, so its timing is the most stable.
    /// </summary>
    public Figure Figure => new(_elector.FigureName(measurement), "ms", _milliseconds)
    {
        Failed = _failed,
        Peer = Baseline?.FigureName(measurement) ?? (_elector.Name == Names.Own && measurement == Names.Resigned
            ? Names.Of(Names.Postgres, Names.Lock, measurement)
            : null),
    };

    /// <summary>Ensures that one process leads and the other waits.</summary>
    /// <param name="warmUpRounds">
    /// How many times a new follower acquires and releases the leadership first, because code is slow on its first run.
    /// </param>
    public Task PrepareAsync(int warmUpRounds) => TryAsync(async () =>
    {
        if (UsesNewElectionPerRound)
            await DisposeAsync();
        if (_leader is null)
            await StartLeaderAsync();
        var handovers = _follower is null ? 2 * warmUpRounds : 0;
        _follower ??= new ContenderProcess(_elector, _leader!.Node == "a" ? "b" : "a");
        await _follower.CampaignAsync();
        for (var i = 0; i < handovers; i++)
        {
            await HandOverAsync();
            await _follower.CampaignAsync();
        }
    });

    /// <summary>Measures one handover or failover. Does nothing if preparing the processes failed.</summary>
    public Task MeasureAsync() => TryAsync(async () =>
    {
        if (_follower is not null)
            _milliseconds.Add(await (measurement == Names.Resigned ? HandOverAsync() : KillAsync()));
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var process in new[] { _follower, _leader, _voter }.OfType<ContenderProcess>())
            await process.DisposeAsync();
        _leader = _follower = _voter = null;
    }

    private async Task StartLeaderAsync()
    {
        _elector = _elector.WithNewElections();
        _leader = new ContenderProcess(_elector, "a");
        if (_elector.Store == Names.Quorum)
        {
            _voter = new ContenderProcess(_elector with { Kind = "voter" }, "voter");
            await _voter.CampaignAsync();
        }

        await _leader.BecomeLeaderAsync();
    }

    private async Task<double> HandOverAsync()
    {
        var gap = await MeasureGapAsync(await _leader!.ResignAsync());
        await _leader.WaitUntilResignedAsync();
        (_leader, _follower) = (_follower, _leader);
        return gap;
    }

    private async Task<double> KillAsync()
    {
        var gap = await MeasureGapAsync(_leader!.Kill());
        await _leader.DisposeAsync();
        (_leader, _follower) = (_follower, null);
        return gap;
    }

    private async Task<double> MeasureGapAsync(long endedAt)
    {
        var gap = (await _follower!.WaitUntilLeadingAsync() - endedAt) / 1e6;
        // The follower can lead before the round starts if the machine stalls for one lease duration. Every later round
        // would then read the previous round's leadership event.
        return gap >= 0
            ? gap
            : throw new InvalidOperationException($"the follower became leader {-gap:0} ms before the round started");
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            if (!HasGivenUp)
                await step();
        }
        catch (Exception exception) when (exception is TimeoutException or IOException or InvalidOperationException)
        {
            _failed++;
            LastError = exception.Message;
            await DisposeAsync();
        }
    }
}
