using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Timing;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;

namespace AspireElection.Dashboard.Live;

/// <summary>
/// Renders the live-updating section of the election page for one timeline range, once for all subscribed browsers. It
/// renders immediately after a change and otherwise every second, and is idle while there are no subscribers.
/// </summary>
internal sealed class LiveBoard(
    TimelineRange range,
    ElectionMonitors monitors,
    TimeProvider clock,
    IServiceProvider services,
    ILoggerFactory loggers,
    ILogger<LiveBoard> logger) : BackgroundService
{
    private static readonly TimeSpan RenderInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinRenderInterval = TimeSpan.FromMilliseconds(50);

    private readonly ChangeSignal _rendered = new();
    private readonly ChangeSignal _subscribed = new();
    private Rendering? _newest;
    private int _subscriberCount;

    /// <summary>
    /// Streams encoded server-sent events: first the full HTML, then patches. A slow subscriber that misses an update
    /// receives the full HTML again. Disposing the enumerator unsubscribes.
    /// </summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> SubscribeAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _subscriberCount);
        try
        {
            // HTML that was rendered before this subscription may be stale, so wait for the next rendering.
            var seen = Volatile.Read(ref _newest);
            var next = _rendered.Next;
            var sent = long.MinValue;
            _subscribed.Raise();
            while (true)
            {
                await next.WaitAsync(cancellationToken);
                next = _rendered.Next;
                if (Volatile.Read(ref _newest) is not { } newest || newest == seen)
                    continue;
                var payload = newest.Number == sent + 1 ? newest.Patch : newest.Full;
                (seen, sent) = (newest, newest.Number);
                yield return payload;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _subscriberCount);
        }
    }

    public int SubscriberCount => Volatile.Read(ref _subscriberCount);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await RenderLoopAsync(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping, possibly before it finished starting. This is not an error.
        }
    }

    private async Task RenderLoopAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var subscribed = _subscribed.Next;
            if (SubscriberCount == 0)
            {
                await subscribed.WaitAsync(stoppingToken);
                continue;
            }

            monitors.Viewers.RecordView();
            var change = monitors.Changed.Next;
            try
            {
                Volatile.Write(ref _newest, new Rendering(await RenderAsync(), clock.GetUtcNow(), _newest));
                _rendered.Raise();
            }
            catch (Exception exception)
            {
                // The next rendering may succeed. If none does, the election page's script reports that live updates
                // have stopped.
                PageLog.RenderingFailed(logger, exception);
            }

            await Task.Delay(MinRenderInterval, clock, stoppingToken);
            await Task.WhenAny(change, subscribed).CompletesWithinAsync(RenderInterval, clock, stoppingToken);
        }
    }

    private async Task<string> RenderAsync()
    {
        var snapshots = monitors.Snapshots;
        var parameters = ParameterView.FromDictionary(new Dictionary<string, object?>
        {
            [nameof(Board.Snapshots)] = snapshots,
            [nameof(Board.Status)] = StatusSummary.Create(snapshots, clock),
            [nameof(Board.View)] = new PageView(range),
            [nameof(Board.Now)] = clock.GetUtcNow(),
            [nameof(Board.IsLive)] = true,
        });
        await using var renderer = new HtmlRenderer(services, loggers);
        return await renderer.Dispatcher.InvokeAsync(
            async () => (await renderer.RenderComponentAsync<Board>(parameters)).ToHtmlString());
    }

    private sealed class Rendering
    {
        private readonly Lazy<ReadOnlyMemory<byte>> _full;
        private readonly Lazy<ReadOnlyMemory<byte>> _patch;

        public Rendering(string html, DateTimeOffset at, Rendering? previous)
        {
            Number = (previous?.Number ?? 0) + 1;
            Parts = Live.Patch.Split(html);
            var old = previous?.Parts ?? [];
            _full = new(() => Encode("board", html, at));
            _patch = new(() => Encode("patch", Live.Patch.Between(old, Parts), at));
        }

        public long Number { get; }

        public ReadOnlyMemory<byte> Full => _full.Value;

        public ReadOnlyMemory<byte> Patch => _patch.Value;

        private string[] Parts { get; }

        /// <summary>
        /// Encodes a server-sent event. Its ID is the server time, which the election page's script uses for its time
        /// counters.
        /// </summary>
        private static byte[] Encode(string kind, string text, DateTimeOffset at)
        {
            var data = string.Join('\n', text.Split('\n').Select(l => $"data: {l}"));
            return Encoding.UTF8.GetBytes(
                string.Create(
                    CultureInfo.InvariantCulture, $"event: {kind}\nid: {at.ToUnixTimeMilliseconds()}\n{data}\n\n"));
        }
    }
}
