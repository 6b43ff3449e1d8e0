using System.Globalization;

namespace AspireElection.Stores.Records;

/// <summary>Options of a <see cref="RecordElectionStore"/>.</summary>
public sealed class RecordStoreOptions
{
    private static readonly TimeSpan MinPollPeriod = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPollPeriod = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The name of the store in logs, in telemetry and on the election page: 1 to 32 lowercase letters. The default is
    /// <c>records</c>.
    /// </summary>
    public string Kind { get; set; } = "records";

    /// <summary>
    /// How often the next candidate reads the lease, which bounds the duration of a handover. It must be between 10 ms
    /// and 1 minute, and the election's retry period applies if that is shorter. The default is 250 ms.
    /// </summary>
    public TimeSpan PollPeriod { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The most partitions of one election, from 0 to 4,096. Each is renewed every third of a lease duration and polled
    /// by one other node, so raise it only if the adapter combines requests. The default is 512.
    /// </summary>
    public int MaxPartitions { get; set; } = 512;

    /// <summary>A timeout below the default would abort every attempt to connect to a remote server.</summary>
    internal TimeSpan MinRequestTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether often written entries get <see cref="SeparateEntries"/>. That pays off if the server logs whole rows,
    /// but not if it charges for each read.
    /// </summary>
    internal bool SeparatesEntries { get; init; }

    /// <summary>How many ledger requests may be in flight, and thus ahead of a renewal in the adapter.</summary>
    internal int MaxLedgerRequests { get; init; } = 16;

    internal static IEnumerable<string> ValidatePollPeriod(TimeSpan period)
    {
        if (period < MinPollPeriod || period > MaxPollPeriod)
        {
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(PollPeriod)} is {period.TotalMilliseconds} ms; allowed: 10 ms to 1 minute");
        }
    }

    internal IEnumerable<string> Validate()
    {
        if (Kind is not { Length: > 0 and <= 32 } || !Kind.All(char.IsAsciiLetterLower))
            yield return $"{nameof(Kind)} is '{UntrustedText.Line(Kind)}'; allowed: 1 to 32 lowercase letters";
        foreach (var problem in ValidatePollPeriod(PollPeriod))
            yield return problem;
        if (MaxPartitions is < 0 or > PartitionElections.MaxPartitions)
            yield return FormattableString.Invariant($"{nameof(MaxPartitions)} is {MaxPartitions}; allowed: 0 to 4096");
    }
}
