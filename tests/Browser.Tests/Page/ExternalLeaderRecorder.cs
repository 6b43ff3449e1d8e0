using System.Collections.Concurrent;
using AspireElection.Tests.AppHost;

namespace AspireElection.Tests.Page;

/// <summary>
/// Measures leaderless time independently of the page, the store and the history, by polling each worker directly.
/// </summary>
internal sealed class ExternalLeaderRecorder : IAsyncDisposable
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);
    private readonly HttpClient http =
        new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(1) };
    private readonly CancellationTokenSource stopping = new();
    private readonly ConcurrentQueue<(DateTimeOffset At, string Node, long Term)> observations = [];
    private readonly Task polling;

    public ExternalLeaderRecorder(IEnumerable<ElectionView> workers) =>
        polling = Task.WhenAll(workers.Select(w => Task.Run(() => PollAsync(w))));

    /// <summary>A gap can be measured only if its leader was observed before the fault.</summary>
    public Task WaitForTermAsync(long term) =>
        Wait.UntilAsync<string>($"the leader of term {term}", TimeSpan.FromSeconds(60), () => Task.FromResult((
            observations.Any(s => s.Term == term) ? "observed" : null,
            $"{observations.Count} responses from a leader")));

    /// <summary>
    /// Waits for the gap between the last observation of a leader in <paramref name="term"/> and the first observation
    /// of a leader in a later term.
    /// </summary>
    public Task<Gap> WaitForGapAfterAsync(long term) =>
        Wait.UntilAsync<Gap>($"a leader after term {term}", TimeSpan.FromSeconds(60), () =>
        {
            var seen = observations.ToArray();
            var next = seen.Where(s => s.Term > term).OrderBy(s => s.At).FirstOrDefault();
            var last = seen.Where(s => s.Term == term).Max(s => (DateTimeOffset?)s.At);
            return Task.FromResult(
                (
                    next.Node is null || last is null ? null : new Gap(last.Value, next.At, next.Node, next.Term),
                    $"{seen.Length} responses from a leader"));
        });

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await polling;
        stopping.Dispose();
        http.Dispose();
    }

    private async Task PollAsync(ElectionView worker)
    {
        var address =
            new Uri(new Uri(worker.Members.Single(m => m.InstanceId == worker.InstanceId).Address!), "/election");
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var sent = DateTimeOffset.UtcNow;
                if ((await http.GetFromJsonAsync<ElectionView[]>(address, stopping.Token))![0]
                    is { IsLeader: true } leader) observations.Enqueue((sent, leader.NodeId, leader.Term));
                await Task.Delay(s_pollInterval, stopping.Token);
            }
            catch (Exception e)
                when (e is HttpRequestException or OperationCanceledException or System.Text.Json.JsonException)
            {
                // The worker is dead or frozen.
            }
        }
    }
}

/// <summary>A period without a leader, and the leader and term that ended it.</summary>
internal sealed record Gap(DateTimeOffset From, DateTimeOffset To, string Next, long Term)
{
    public TimeSpan Length => To - From;
}
