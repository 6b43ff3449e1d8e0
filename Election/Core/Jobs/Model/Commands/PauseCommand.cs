using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <param name="IsPaused">True for a pause, false for a resume.</param>
/// <param name="At">When the job was paused or resumed, by the wall clock of the node that stored the command.</param>
/// <param name="Sequence">The <see cref="Order"/>, or null if the command was stored without one.</param>
internal sealed record PauseCommand(bool IsPaused, DateTimeOffset At, long? Sequence = null)
{
    /// <summary>A resume carries its own pause and the two before it.</summary>
    private const int MaxEarlier = 5;

    private const int MaxUserLength = 128;

    /// <summary>
    /// Increases with each command for a job. It follows the clock, so it keeps increasing if the store loses data.
    /// </summary>
    [JsonIgnore]
    public long Order => Sequence is < JobCommands.MaxOrder and { } sequence ? sequence : At.UtcTicks;

    /// <summary>
    /// The opposite command before this one. It shows a job that has not seen that command which occurrences were due
    /// before a pause. It is null if that command is unknown.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PauseCommand? Previous { get; init; }

    /// <summary>The user who has paused the job through the page or the admin API. Only admins may see it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? By { get; init => field = UntrustedText.Line(value, MaxUserLength); }

    /// <summary>
    /// Returns the later command, or null if both are null. If a pause and a resume have the same order,
    /// <paramref name="other"/> applies.
    /// </summary>
    public static PauseCommand? Later(PauseCommand? known, PauseCommand? other)
    {
        if (known is null || other is null)
            return known ?? other;

        var isNewer = other.Order > known.Order;
        var winsTie = other.Order == known.Order && other.IsPaused != known.IsPaused;
        return isNewer || winsTie ? other : known;
    }

    /// <summary>Returns the next command. One that changes nothing keeps the last change's time and user.</summary>
    public static PauseCommand After(
        PauseCommand? last, bool isPaused, DateTimeOffset now, long order, string? user = null)
    {
        if (last?.IsPaused == isPaused)
            return last with { Sequence = order };

        return new(isPaused, now, order) { Previous = last?.Limit(MaxEarlier), By = isPaused ? user : null };
    }

    /// <summary>Returns the commands after a known one and before this one, oldest first.</summary>
    public IEnumerable<PauseCommand> ListBetween(PauseCommand? known)
    {
        Stack<PauseCommand> unknown = [];
        var knownOrder = known?.Order ?? long.MinValue;
        for (var command = Previous; command?.Order > knownOrder; command = command.Previous)
            unknown.Push(command);
        return unknown;
    }

    private PauseCommand Limit(int count) =>
        this with { Previous = count > 1 ? Previous?.Limit(count - 1) : null, By = null };
}
