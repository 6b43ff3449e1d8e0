using System.Net;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Repeats an overdue renewal on a separate connection. The client sends all requests in order on one connection, so a
/// job's bulk write would otherwise cost its own lease, and start over in every term.
/// </summary>
internal sealed class OverdueRenewals(RedisCalls calls, BlockingRenewer renewer)
{
    private readonly Lock _gate = new();
    private List<Request> _waiting = [];
    private bool _isSending;

    /// <summary>Returns the first response to a renewal. Only the failure of the client's request is thrown.</summary>
    /// <param name="onClient">The renewal that was sent through the client.</param>
    /// <param name="term">The term to renew.</param>
    /// <param name="leaseDuration">The lease duration.</param>
    public async Task<RenewAnswer> WaitAsync(Task<RenewAnswer> onClient, Term term, TimeSpan leaseDuration)
    {
        await ((Task)onClient).WaitAsync(leaseDuration / 10, calls.Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (onClient.IsCompleted)
            return await onClient;

        var separate = RenewSeparatelyAsync(term, leaseDuration);
        var first = await Task.WhenAny(onClient, separate);
        _ = IgnoreFailureAsync(separate);
        if (first == onClient || !separate.IsCompletedSuccessfully)
            return await onClient;

        _ = IgnoreFailureAsync(onClient);
        return await separate;
    }

    private static async Task IgnoreFailureAsync(Task renewal) =>
        await renewal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<RenewAnswer> RenewSeparatelyAsync(Term term, TimeSpan leaseDuration) =>
        await calls.RunOnSentinelPrimaryAsync(
            primary => Enqueue(new(primary ?? renewer.FindPrimary(term), term, leaseDuration)));

    private Task<RenewAnswer> Enqueue(Request request)
    {
        lock (_gate)
        {
            _waiting.Add(request);
            if (!_isSending)
            {
                _ = Task.Factory.StartNew(
                    SendAll, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
                _isSending = true;
            }
        }

        return request.Response.Task;
    }

    /// <summary>The renewals of thousands of partitions are overdue together, so one thread sends them all.</summary>
    private void SendAll()
    {
        while (TakeWaiting() is [_, ..] requests)
        {
            foreach (var batch in requests.GroupBy(request => (request.Server, request.LeaseDuration)))
            {
                var (server, leaseDuration) = batch.Key;
                var renewals = renewer.Renew(server, batch.Select(request => request.Term), leaseDuration);
                foreach (var (request, renewal) in batch.Zip(renewals))
                    request.Response.SetFromTask(renewal);
            }
        }
    }

    private List<Request> TakeWaiting()
    {
        lock (_gate)
        {
            var requests = _waiting;
            _waiting = [];
            _isSending = requests.Count > 0;
            return requests;
        }
    }

    private sealed record Request(EndPoint Server, Term Term, TimeSpan LeaseDuration)
    {
        public TaskCompletionSource<RenewAnswer> Response { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
