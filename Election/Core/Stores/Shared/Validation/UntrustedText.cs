using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace AspireElection.Stores;

/// <summary>
/// Sanitizes text read from a store, which other applications can also write, for terminals, logs and pages. Line
/// breaks, control characters and bidirectional overrides are escaped, for example as <c>\u202e</c>.
/// </summary>
internal static class UntrustedText
{
    private const int DefaultMaxLength = 500;

    /// <summary>Returns the text as one line, truncated to the maximum length.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Line(string? text, int maxLength = DefaultMaxLength) =>
        Sanitize(text, maxLength, keepLines: false);

    /// <summary>
    /// Returns the text truncated to the maximum length, keeping line breaks and tabs, as error messages need.
    /// </summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Lines(string? text, int maxLength) => Sanitize(text, maxLength, keepLines: true);

    /// <summary>
    /// Quotes a configured name. An invalid name is not shown, because it may be a connection string with a password.
    /// </summary>
    public static string Name(string text) =>
        IsName(text)
            ? $"'{text}'"
            : "that was given (not shown: it is not a valid name and may contain a password)";

    private static string? Sanitize(string? text, int maxLength, bool keepLines)
    {
        // Fast path: nearly all text is printable ASCII, and heartbeats carry a lot of it.
        if (text is null || (text.Length <= maxLength && !text.AsSpan().ContainsAnyExceptInRange(' ', '~')))
            return text;
        var builder = new StringBuilder(Math.Min(text.Length, maxLength));
        foreach (var rune in text.EnumerateRunes())
        {
            var part = IsPrintable(rune) || (keepLines && rune.Value is '\n' or '\t')
                ? rune.ToString()
                : $"\\u{rune.Value:x4}";
            if (builder.Length + part.Length > maxLength)
            {
                builder.Length = Math.Min(builder.Length, maxLength - 1);
                builder.Append('…');
                break;
            }

            builder.Append(part);
        }

        return builder.ToString();
    }

    private static bool IsPrintable(Rune rune) =>
        Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.LineSeparator
            or UnicodeCategory.ParagraphSeparator)
        && rune.Value is not (0x061c or 0x200b or 0x200e or 0x200f or 0xfeff or (>= 0x202a and <= 0x202e) or (>= 0x2060
            and <= 0x206f));

    /// <summary>Returns whether the text is a valid name of an election, a node or a job.</summary>
    public static bool IsName(string? text) =>
        text is { Length: >= 1 and <= 128 } && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
