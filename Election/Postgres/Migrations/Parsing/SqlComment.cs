namespace AspireElection.Jobs;

/// <summary>A comment of a SQL file, outside quotations.</summary>
/// <param name="Text">The comment, including its delimiters.</param>
/// <param name="Position">The index of its first character in the file.</param>
/// <param name="Place">Where it is, relative to the statements.</param>
/// <param name="IsMarker">Whether it begins an up or a down section.</param>
/// <param name="IsDown">Whether it begins a down section, or is in one.</param>
internal sealed record SqlComment(string Text, int Position, CommentPlace Place, bool IsMarker, bool IsDown)
{
    public int End => Position + Text.Length;
}
