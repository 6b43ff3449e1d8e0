using System.Runtime.CompilerServices;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// The tokens of consecutive runs of one job, which are canceled together. Runs share a token until one of them leaves
/// a callback on it. Thread-safe.
/// </summary>
/// <remarks>
/// A callback that a run leaves may be a leak, or the only way to end a subscription, and nothing shows which. Calling
/// it early would stop work that is meant to last. A few such tokens are therefore kept, and any other lives for as
/// long as work that can observe it, or that its run has started: see <see cref="JobAttempt"/>.
/// </remarks>
/// <param name="threads">Cancels the tokens.</param>
/// <param name="onLeak">Called for each token with callbacks beyond <see cref="MaxKept"/>.</param>
internal sealed class RunTokens(ElectionThreads threads, Action onLeak)
{
    /// <summary>How many of the first tokens with callbacks are kept for those alone. So is the newest.</summary>
    public const int MaxKept = 4;

    private readonly Lock _gate = new();
    private readonly List<RunToken> _kept = [];
    private readonly TaskCompletionSource<List<RunToken>> _canceled =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ConditionalWeakTable<CancellationTokenSource, RunToken>? _earlier;
    private RunToken _latest = new();

    /// <summary>Returns the next run's token, or null if these tokens are canceled.</summary>
    public CancellationToken? TryGetNext()
    {
        var isLeak = false;
        lock (_gate)
        {
            if (_canceled.Task.IsCompleted)
                return null;

            if (_latest.HasCallbacks)
            {
                Keep(_latest);
                isLeak = _kept.Count > MaxKept;
                _earlier ??= [];
                _earlier.Add(_latest.Source, _latest);
                _latest = new();
            }
        }

        if (isLeak)
            onLeak();

        return _latest.Source.Token;
    }

    /// <summary>Cancels each token on another thread.</summary>
    public void Cancel()
    {
        lock (_gate)
        {
            List<RunToken> tokens = [_latest, .. _earlier?.Select(entry => entry.Value) ?? []];
            if (_canceled.TrySetResult(tokens))
                tokens.ForEach(token => threads.Cancel(token.Source));
        }
    }

    /// <summary>Completes when the tokens are canceled and their callbacks have returned.</summary>
    public async Task WhenCanceledAsync()
    {
        foreach (var token in await _canceled.Task)
            await token.Canceled;
    }

    /// <summary>If a job subscribes again after each broken connection, only its newest callback matters.</summary>
    private void Keep(RunToken token)
    {
        _kept.RemoveAll(kept => !kept.HasCallbacks);
        if (_kept.Count > MaxKept)
            _kept.RemoveAt(MaxKept);

        _kept.Add(token);
    }
}
