namespace AspireElection.Caching;

/// <summary>A loaded value, prepared for sharing.</summary>
/// <param name="Json">The value in UTF-8, or a text that is not JSON if it cannot be written.</param>
/// <param name="Served">What the leader serves: the parsed JSON, or the loaded instance if that differs.</param>
/// <param name="Difference">What JSON loses and the remedy, in full sentences, or null if it loses nothing.</param>
internal sealed record EncodedValue<T>(ReadOnlyMemory<byte> Json, T Served, string? Difference)
{
    public JsonNotes Notes { get; init; } = JsonNotes.None;

    /// <inheritdoc cref="CacheVersion.OnlyRepeatsInstance"/>
    public bool OnlyRepeatsInstance { get; init; }
}
