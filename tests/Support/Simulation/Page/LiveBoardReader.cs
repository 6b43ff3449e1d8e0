using System.Net.ServerSentEvents;
using System.Text.Json;
using AspireElection.Dashboard.Live;

namespace AspireElection.Tests.Page;

/// <summary>Reads live updates as the page's script does: a full rendering first, then patches.</summary>
internal sealed class LiveBoardReader(Stream live, CancellationToken cancellationToken) : IAsyncDisposable
{
    private readonly IAsyncEnumerator<SseItem<string>> _events =
        SseParser.Create(live).EnumerateAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
    private List<string> _parts = [];

    /// <summary>The length of each server-sent event, in characters. The first event is the full page.</summary>
    public List<int> Lengths { get; } = [];

    /// <summary>Whether the last event was the full page.</summary>
    public bool WasFull => _events.Current.EventType == "board";

    public async Task<string> NextAsync(string awaited)
    {
        Assert.True(await _events.MoveNextAsync(), $"The event stream ended while waiting for: {awaited}");
        var (kind, data) = (_events.Current.EventType, _events.Current.Data);
        Lengths.Add(data.Length);
        if (kind == "board")
            _parts = [.. Patch.Split(data)];
        else
            ApplyPatch(_parts, data);
        return string.Concat(_parts);
    }

    public async Task UntilAsync(string expected)
    {
        while (!(await NextAsync(expected)).Contains(expected, StringComparison.Ordinal))
        {
            // Keep reading live updates until the page contains the expected text.
        }
    }

    public ValueTask DisposeAsync() => _events.DisposeAsync();

    public static List<string> ApplyPatch(List<string> parts, string changes)
    {
        foreach (var change in JsonElement.Parse(changes).EnumerateArray().Reverse())
        {
            var part = change[0].GetInt32();
            if (change[1].ValueKind == JsonValueKind.Array)
            {
                parts.RemoveRange(part, change[2].GetInt32());
                parts.InsertRange(part, change[1].EnumerateArray().Select(p => p.GetString()!));
            }
            else
            {
                var old = parts[part];
                parts[part] = $"{old[..change[2].GetInt32()]}{change[1].GetString()}{old[^change[3].GetInt32()..]}";
            }
        }

        return parts;
    }
}
