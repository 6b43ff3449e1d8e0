namespace AspireElection.Dashboard.Formatting;

/// <summary>
/// Maps an election's condition to a glyph, a label and an icon, so it is never conveyed by color alone.
/// </summary>
internal static class ConditionDisplay
{
    public static string Glyph(Condition condition) => condition switch
    {
        Condition.Healthy => "✓",
        Condition.Warning => "!",
        Condition.Leaderless => "✕",
        Condition.Unreachable => "?",
        _ => "…",
    };

    public static string Label(Condition condition) => condition switch
    {
        Condition.Healthy => "healthy",
        Condition.Warning => "warning",
        Condition.Leaderless => "no leader",
        Condition.Unreachable => "store unavailable",
        Condition.Empty => "no workers",
        _ => "loading",
    };

    /// <summary>
    /// The label in front of how long an election's condition has lasted, as in <c>No leader for 5 s</c>.
    /// </summary>
    public static string DurationLabel(Condition condition) => condition switch
    {
        Condition.Leaderless => "No leader",
        Condition.Unreachable => "Store unavailable",
        _ => "No leader change",
    };

    /// <summary>
    /// The name of an election's condition in the <c>data-condition</c> attribute and in the icon's file name.
    /// </summary>
    public static string Name(Condition condition) => condition switch
    {
        Condition.Healthy => "fine",
        Condition.Warning => "attention",
        Condition.Leaderless => "leaderless",
        Condition.Unreachable => "unreachable",
        _ => "waiting",
    };

    public static string Icon(Condition condition) => $"{Name(condition)}.svg";
}
