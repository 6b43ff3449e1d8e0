using Microsoft.Extensions.Primitives;

namespace AspireElection.Migrations;

/// <summary>A comment of a SQL file, outside quotations.</summary>
/// <param name="Segment">The comment, including its delimiters, within the file's text.</param>
/// <param name="Place">Where it is, relative to the statements.</param>
/// <param name="IsMarker">Whether it begins an up or a down section.</param>
/// <param name="IsDown">Whether it begins a down section, or is in one.</param>
internal sealed record SqlComment(StringSegment Segment, CommentPlace Place, bool IsMarker, bool IsDown)
{
    public ReadOnlySpan<char> Text => Segment.AsSpan();

    /// <summary>The index of its first character in the file.</summary>
    public int Position => Segment.Offset;

    public int End => Position + Segment.Length;
}
