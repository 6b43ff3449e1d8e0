namespace AspireElection.Jobs;

/// <summary>The time for which a job was paused or disabled.</summary>
/// <param name="From">When it began, or the earliest possible time if that is unknown.</param>
/// <param name="Until">When it ended, or null if it continues.</param>
/// <param name="WasDisabled">Whether the job was disabled at some point, and not only paused.</param>
internal sealed record Suspension(DateTimeOffset From, DateTimeOffset? Until, bool WasDisabled)
{
    public bool HasEndedByEnabling => WasDisabled && Until is not null;

    /// <summary>Whether something that is due at a time has come due during the suspension.</summary>
    public bool Contains(DateTimeOffset? time, DateTimeOffset now)
    {
        var isBeforeEnd = Until is null ? time <= now : time < Until;
        return time > From && isBeforeEnd;
    }

    /// <summary>Whether its end drops an attempt that was due at a time. Enabling drops any past one.</summary>
    public bool Drops(DateTimeOffset? time) => time < Until && (WasDisabled || time > From);
}
