namespace AspireElection.DemoPlumbing.Settings;

/// <summary>Defines a setting: its flag, its environment variable and its help text.</summary>
/// <param name="Flag">The flag, such as <c>--store</c>, or null if there is none. Secrets have no flag.</param>
/// <param name="Variable">The environment variable, which is also the key in appsettings.json.</param>
/// <param name="Default">A description of the default value.</param>
/// <param name="Description">A description of the setting.</param>
internal sealed record Setting(string? Flag, string Variable, string Default, string Description)
{
    /// <summary>Whether the value must never be printed, even in an error message.</summary>
    public bool IsSecret { get; init; }

    /// <summary>The .NET configuration key, in which <c>:</c> replaces the <c>__</c> separator.</summary>
    public string Key => Variable.Replace("__", ":", StringComparison.Ordinal);

    /// <summary>The description in the output of <c>--help</c>.</summary>
    public string HelpText => Default.Length > 0 ? $"{Description} (default: {Default})" : Description;
}
