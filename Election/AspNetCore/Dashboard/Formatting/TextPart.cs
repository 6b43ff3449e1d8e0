using System.ComponentModel;

namespace AspireElection.Dashboard.Formatting;

/// <summary>A part of the banner's headline, and the page that it links to, if any.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TextPart(string Text, string? Link = null);
