using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using AspireElection.Dashboard.Components;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;

namespace AspireElection.Dashboard.Live;

/// <summary>
/// Renders what changes on the page, with one range of the timeline: once for all who look, at once after a change, and each second for the ages. While
/// nobody looks it renders nothing.
/// </summary>
internal sealed class LiveBoard(
    TimelineRange range, Watches watches, TimeProvider clock, IServiceProvider services, ILoggerFactory loggers, ILogger<LiveBoard> logger) : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);

    private readonly ChangeSignal _rendered = new();
    private readonly ChangeSignal _lookers = new();
    private Rendering? _newest;
    private int _looking;

    /// <summary>
    /// The newest rendering, then of each later one what has changed; who is slow and misses some is given the newest as a whole. Each is a
    /// server-sent event, encoded once for all. The caller leaves by disposing.
    /// </summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> LookAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _looking);
        try
        {
            // A rendering of the time before somebody looked is old.
            var seen = Volatile.Read(ref _newest);
            var next = _rendered.Next;
            var sent = long.MinValue;
            _lookers.Raise();
            while (true)
            {
                await next.WaitAsync(cancellationToken);
                next = _rendered.Next;
                if (Volatile.Read(ref _newest) is not { } newest || newest == seen)
                    continue;
                var told = newest.Number == sent + 1 ? newest.Patch : newest.Whole;
                (seen, sent) = (newest, newest.Number);
                yield return told;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _looking);
        }
    }

    /// <summary>How many look.</summary>
    public int Looking => Volatile.Read(ref _looking);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await RenderForEverAsync(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host stops, perhaps before it was up: no failure.
        }
    }

    private async Task RenderForEverAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var looker = _lookers.Next;
            if (Looking == 0)
            {
                await looker.WaitAsync(stoppingToken);
                continue;
            }

            watches.Viewers.Look();
            var change = watches.Changed.Next;
            try
            {
                Volatile.Write(ref _newest, new Rendering(await RenderAsync(), clock.GetUtcNow(), _newest));
                _rendered.Raise();
            }
            catch (Exception exception)
            {
                // The page says by itself that nothing comes any more; the next rendering may succeed.
                DashboardLog.RenderingFailed(logger, exception);
            }

            await Task.Delay(Burst, clock, stoppingToken);
            await ChangeSignal.WaitAsync(Task.WhenAny(change, looker), Period, stoppingToken);
        }
    }

    private async Task<string> RenderAsync()
    {
        var pictures = watches.Pictures;
        var parameters = ParameterView.FromDictionary(new Dictionary<string, object?>
        {
            [nameof(Board.Pictures)] = pictures,
            [nameof(Board.Verdict)] = Verdict.Of(pictures, clock),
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
        private readonly Lazy<ReadOnlyMemory<byte>> _whole;
        private readonly Lazy<ReadOnlyMemory<byte>> _patch;

        public Rendering(string html, DateTimeOffset at, Rendering? before)
        {
            Number = (before?.Number ?? 0) + 1;
            Parts = Live.Patch.PartsOf(html);
            var old = before?.Parts ?? [];
            _whole = new(() => Encode("board", html, at));
            _patch = new(() => Encode("patch", Live.Patch.Between(old, Parts), at));
        }

        public long Number { get; }

        public ReadOnlyMemory<byte> Whole => _whole.Value;

        public ReadOnlyMemory<byte> Patch => _patch.Value;

        private string[] Parts { get; }

        /// <summary>Its id is the time of this server, from which the script counts what grows each second.</summary>
        private static byte[] Encode(string kind, string text, DateTimeOffset at)
        {
            var data = string.Join('\n', text.Split('\n').Select(l => $"data: {l}"));
            return Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"event: {kind}\nid: {at.ToUnixTimeMilliseconds()}\n{data}\n\n"));
        }
    }
}
