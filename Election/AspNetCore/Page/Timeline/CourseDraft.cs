namespace AspireElection.Dashboard.Timeline;

/// <summary>Builds a timeline segment by segment. Starting a segment ends the previous one.</summary>
internal sealed class CourseDraft
{
    private readonly List<Stretch> _closed = [];

    /// <summary>The segment that has not ended yet.</summary>
    public Stretch Open { get; private set; } = new(StretchKind.Unknown, DateTimeOffset.MinValue, DateTimeOffset.MinValue)
    {
        Why = "older leader changes are not retained",
    };

    /// <summary>Starts a segment, no earlier than the start of the current one so that they cannot overlap.</summary>
    public void Turn(Stretch next)
    {
        var at = next.From < Open.From ? Open.From : next.From;
        if (at > Open.From)
            _closed.Add(Open with { To = at });
        Open = next with { From = at };
    }

    /// <summary>Marks the current segment as unknown: its state held at its start, but for an unknown time.</summary>
    public void Doubt(string why) => Open = Open with { Kind = StretchKind.Unknown, Why = why };

    public IReadOnlyList<Stretch> Close(DateTimeOffset at)
    {
        _closed.Add(Open with { To = at < Open.From ? Open.From : at });
        return _closed;
    }
}
