using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The logging scope of a run or service. Providers read its pairs, or else its text.</summary>
internal sealed class WorkLogScope : List<KeyValuePair<string, object?>>
{
    public WorkLogScope(string election, string job, string? partition)
        : base([new("Election", election), new("Job", job)])
    {
        if (partition is not null)
            Add(new("Partition", partition));
    }

    public override string ToString() =>
        string.Join(' ', this.Select(pair => $"{pair.Key}:{UntrustedText.Line((string?)pair.Value)}"));
}
