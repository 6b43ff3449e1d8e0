using System.Globalization;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Reads and writes the <see cref="JobCommands"/> of an election. A writer holds the lease of a side election for a few
/// requests, so any node can write, whether or not there is a leader.
/// </summary>
/// <remarks>
/// The lease is never renewed. If it expires first, the ledger refuses the write once a later holder has written.
/// </remarks>
internal sealed class JobCommandStore(ElectionContext context)
{
    // A store treats a second campaign by the same candidate as a replacement of the first, so writers take turns.
    private Task _lastTurn = Task.CompletedTask;

    public string Election { get; } = JobCommands.ElectionOf(context.Election);

    /// <summary>Outlasts the lease of a writer that has crashed, and the turns of other writers.</summary>
    private TimeSpan TimeLimit => (context.Times.LeaseDuration * 2) + RequestTimeout.Max;

    public Task<JobCommands> ReadAsync(CancellationToken cancellationToken) =>
        WithTimeoutAsync(
            // A read that needs a leader succeeds under the lease, and keeps succeeding after its release.
            async limit => await JobCommands.TryReadAsync(context.Store, context.Election, limit)
                ?? await UnderLeaseAsync(static (_, _) => [], onWritten: null, limit),
            cancellationToken);

    /// <summary>Writes, in order, the entries that a function derives from the term and the current commands.</summary>
    /// <exception cref="StoreUnavailableException">The outcome of the write is unknown.</exception>
    public Task WriteAsync(
        Func<Term, JobCommands, List<(string Key, string Value)>> write, CancellationToken cancellationToken) =>
        WriteAsync(write, onWritten: null, cancellationToken);

    /// <summary>Writes the entries, and reports that before the lease is released.</summary>
    /// <exception cref="StoreUnavailableException">The outcome of the write is unknown.</exception>
    public Task WriteAsync(
        Func<Term, JobCommands, List<(string Key, string Value)>> write,
        Action? onWritten,
        CancellationToken cancellationToken) =>
        WithTimeoutAsync(limit => UnderLeaseAsync(write, onWritten, limit), cancellationToken);

    /// <summary>Returns the commands as they were before the write.</summary>
    private async Task<JobCommands> UnderLeaseAsync(
        Func<Term, JobCommands, List<(string Key, string Value)>> write, Action? onWritten, CancellationToken limit)
    {
        var turn = new TaskCompletionSource();
        await Interlocked.Exchange(ref _lastTurn, turn.Task);
        try
        {
            limit.ThrowIfCancellationRequested();
            while (true)
            {
                var term = (await context.Store.AcquireAsync(CreateCandidacy(), limit)).Term;
                try
                {
                    var commands = new JobCommands(await context.Store.ReadAsync(Election, string.Empty, limit));
                    foreach (var (key, value) in write(term, commands))
                        await context.Store.WriteAsync(term, key, value, limit);
                    onWritten?.Invoke();
                    return commands;
                }
                catch (StaleTermException)
                {
                    // The entries are idempotent, so they are safe to write again under a new lease.
                }
                finally
                {
                    await ReleaseAsync(term);
                }

                await Task.Delay(context.Times.RetryPeriod, context.Clock, limit);
            }
        }
        finally
        {
            turn.SetResult();
        }
    }

    private Candidacy CreateCandidacy() => new(Election, context.Node.Id, context.Times.LeaseDuration)
    {
        RetryPeriod = context.Times.RetryPeriod,
        IsForSideElection = true,
        ExpectsFreeLease = true,
        // A writer only writes to the fenced ledger, so no command has to wait for the lease of one that has crashed.
        FailoverOnDisconnect = StoreCapabilities.Of(context.Store).RenewsInSession,
    };

    private async Task ReleaseAsync(Term term)
    {
        try
        {
            using var timeout = new CancellationTokenSource(RequestTimeout.Max, context.Clock);
            await context.Store.ReleaseAsync(term, timeout.Token).WithTimeout(RequestTimeout.Max, context.Clock);
        }
        catch (Exception)
        {
            // The command's result does not depend on the release. The next command waits for the lease to expire.
        }
    }

    private async Task<JobCommands> WithTimeoutAsync(
        Func<CancellationToken, Task<JobCommands>> call, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(TimeLimit, context.Clock);
        using var isolated = context.Threads.Isolate(cancellationToken);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(isolated.Token, timeout.Token);
        try
        {
            // The limit applies even if the store ignores its cancellation token.
            return await new ValueTask<JobCommands>(context.Threads.Track(call(limit.Token)))
                .WithTimeout(Timeout.InfiniteTimeSpan, context.Clock, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new StoreUnavailableException(string.Create(
                CultureInfo.InvariantCulture,
                $"The {context.Store.Kind} store did not grant access to the job commands in election '{Election}' " +
                $"within {TimeLimit.TotalSeconds:0.#} s. Check that the store is available, and try again."));
        }
    }
}
