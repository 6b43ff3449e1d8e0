using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Limits how many partitions of a job run concurrently on this node.</summary>
/// <remarks>
/// A limit that the application has set is strict. The default one only spreads a burst of runs, so it must neither let
/// hung runs starve the others nor make a run miss its occurrence.
/// </remarks>
/// <param name="configured">The application's limit, or null for the default.</param>
/// <param name="clock">The clock by which jobs are due.</param>
internal sealed class RunLimit(int? configured, TimeProvider clock)
{
    private const int DefaultLimit = 16;

    /// <summary>How long a run counts toward the default limit.</summary>
    private static readonly TimeSpan CountedTime = TimeSpan.FromMinutes(1);

    /// <summary>Timers do not accept much longer delays.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(40);

    private readonly Turnstile _turnstile = new(configured ?? DefaultLimit);

    public int CountWaiting() => _turnstile.CountWaiting();

    /// <summary>Returns the turn, which the caller must dispose, or null if the term's work must stop first.</summary>
    /// <param name="plan">The plan of the partition that is to run.</param>
    /// <param name="stopping">Ends the wait.</param>
    public async ValueTask<IDisposable?> TryEnterAsync(JobPlan plan, CancellationToken stopping)
    {
        if (configured is not null)
            return await _turnstile.TryEnterAsync(stopping);

        using var timeout = new CancellationTokenSource(GetPatience(plan), clock);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeout.Token);
        if (await _turnstile.TryEnterAsync(wait.Token) is { } turn)
            return EndAfterCountedTime(turn);

        return stopping.IsCancellationRequested ? null : new Undo(static () => { });
    }

    private TimeSpan GetPatience(JobPlan plan)
    {
        var patience = JobRules.FindLatestSafeStart(plan) - clock.GetUtcNow();
        if (patience is not { } left || left > MaxWait)
            return Timeout.InfiniteTimeSpan;

        return left > TimeSpan.Zero ? left.ForTimer() : TimeSpan.Zero;
    }

    private Undo EndAfterCountedTime(IDisposable turn)
    {
        var timer = clock.CreateTimer(_ => turn.Dispose(), null, CountedTime, Timeout.InfiniteTimeSpan);
        return new Undo(() =>
        {
            timer.Dispose();
            turn.Dispose();
        });
    }
}
