namespace AspireElection.Dashboard.Words;

/// <summary>Maps a condition to a glyph, a label and an icon, so it is never conveyed by color alone.</summary>
internal static class ConditionSign
{
    public static string Glyph(Condition condition) => condition switch
    {
        Condition.Fine => "✓",
        Condition.Attention => "!",
        Condition.Leaderless => "✕",
        Condition.Unreachable => "?",
        _ => "…",
    };

    public static string Word(Condition condition) => condition switch
    {
        Condition.Fine => "healthy",
        Condition.Attention => "warning",
        Condition.Leaderless => "no leader",
        Condition.Unreachable => "store unavailable",
        Condition.Empty => "no workers",
        _ => "loading",
    };

    /// <summary>The label in front of the condition's duration, as in <c>No leader for 5 s</c>.</summary>
    public static string Lasts(Condition condition) => condition switch
    {
        Condition.Leaderless => "No leader",
        Condition.Unreachable => "Store unavailable",
        _ => "No leader change",
    };

    /// <summary>The value of the <c>data-condition</c> attribute, which also names the icon file.</summary>
    public static string Name(Condition condition) => condition switch
    {
        Condition.Fine => "fine",
        Condition.Attention => "attention",
        Condition.Leaderless => "leaderless",
        Condition.Unreachable => "unreachable",
        _ => "waiting",
    };

    public static string Icon(Condition condition) => $"{Name(condition)}.svg";
}
