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

    /// <summary>A timeout below the default would abort every attempt to connect to a remote server.</summary>
    internal TimeSpan MinRequestTimeout { get; init; } = TimeSpan.FromSeconds(1);

    internal static IEnumerable<string> ValidatePollPeriod(TimeSpan period)
    {
        if (period < MinPollPeriod || period > MaxPollPeriod)
        {
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(PollPeriod)} is {period.TotalMilliseconds} ms; allowed: 10 ms to 1 minute");
        }
    }

    internal IEnumerable<string> Validate() =>
        Kind is { Length: > 0 and <= 32 } && Kind.All(char.IsAsciiLetterLower)
            ? ValidatePollPeriod(PollPeriod)
            : ValidatePollPeriod(PollPeriod)
                .Prepend($"{nameof(Kind)} is '{UntrustedText.Line(Kind)}'; allowed: 1 to 32 lowercase letters");
}
