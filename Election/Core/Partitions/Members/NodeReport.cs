using System.Globalization;
using System.Text;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>
/// What a node reports with each heartbeat in the planning election. It is stored as the member's address, because the
/// member list is the only record that every node can write and that forgets a crashed node.
/// </summary>
/// <remarks>
/// The format is <c>1|version|count|max|timeout|states|address</c>. The states have one character per slot, followed by
/// the length of the run if that is more than one: <c>r16-32w16</c>. A failure from an earlier term has a length with
/// a leading zero, <c>f01</c>.
/// </remarks>
/// <param name="PlanVersion">The version of the plan that the node has read, or 0.</param>
/// <param name="Count">The partition count of the node's build, or 0 for a key source.</param>
/// <param name="MaxPerNode">How many partitions the node accepts: 0 if it is stopping or on standby.</param>
/// <param name="Timeout">How long after its last report the node counts as unresponsive.</param>
/// <param name="States">The state of each slot of the plan.</param>
/// <param name="Address">The node's absolute URL, or null.</param>
internal sealed record NodeReport(
    long PlanVersion, int Count, int MaxPerNode, TimeSpan Timeout, SlotState[] States, string? Address)
{
    private const string Format = "1";

    public bool IsAvailable => MaxPerNode > 0;

    public SlotState StateOf(int slot) => slot < States.Length ? States[slot] : SlotState.None;

    /// <summary>Returns null if the text is not a report of a known format.</summary>
    public static NodeReport? Parse(string? text)
    {
        if (text?.Split('|', 7) is not [Format, var version, var count, var max, var timeout, var runs, var address])
            return null;

        if (!long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var planVersion))
            return null;

        if (ParseNumber(count) is not { } partitions || ParseNumber(max) is not { } maxPerNode)
            return null;

        if (ParseNumber(timeout) is not { } milliseconds || ParseStates(runs) is not { } states)
            return null;

        var url = address.Length == 0 ? null : address;
        return new(planVersion, partitions, maxPerNode, TimeSpan.FromMilliseconds(milliseconds), states, url);
    }

    public string ToText()
    {
        var runs = FormatStates(States);
        // A reader cuts a report off after one character per slot. Only an earlier term's failure can take more.
        if (runs.Length > PartitionElections.MaxPartitions)
            runs = FormatStates([.. States.Select(each => each == SlotState.FailedEarlier ? SlotState.Owned : each)]);

        var timeout = (int)Math.Ceiling(Timeout.TotalMilliseconds);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Format}|{PlanVersion}|{Count}|{MaxPerNode}|{timeout}|{runs}|{UntrustedText.Line(Address)}");
    }

    private static string FormatStates(SlotState[] states)
    {
        var text = new StringBuilder();
        for (int start = 0, end; start < states.Length; start = end)
        {
            for (end = start + 1; end < states.Length && states[end] == states[start];)
                end++;
            if (states[start] == SlotState.FailedEarlier)
                text.Append(CultureInfo.InvariantCulture, $"{(char)SlotState.Failed}0{end - start}");
            else if (end - start > 1)
                text.Append(CultureInfo.InvariantCulture, $"{(char)states[start]}{end - start}");
            else
                text.Append((char)states[start]);
        }

        return text.ToString();
    }

    private static int? ParseNumber(ReadOnlySpan<char> text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static SlotState[]? ParseStates(ReadOnlySpan<char> runs)
    {
        List<SlotState> states = [];
        while (!runs.IsEmpty)
        {
            var nextRun = runs[1..].IndexOfAnyExceptInRange('0', '9');
            var digits = nextRun >= 0 ? nextRun : runs.Length - 1;
            var length = digits == 0 ? 1 : ParseNumber(runs.Slice(1, digits));
            if (length is null || length > PartitionElections.MaxPartitions - states.Count)
                return null;
            states.AddRange(Enumerable.Repeat(ParseFirstState(runs), length.Value));
            runs = runs[(1 + digits)..];
        }

        return [.. states];
    }

    private static SlotState ParseFirstState(ReadOnlySpan<char> runs)
    {
        if (runs is [(char)SlotState.Failed, '0', ..])
            return SlotState.FailedEarlier;

        var isKnown = char.IsAscii(runs[0]) && Enum.IsDefined((SlotState)runs[0]);
        return isKnown ? (SlotState)runs[0] : SlotState.None;
    }
}
