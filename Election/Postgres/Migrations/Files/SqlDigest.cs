using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Migrations;

/// <summary>What is known about the text of a SQL file after it was read as a stream.</summary>
internal sealed class SqlDigest
{
    private SqlDigest()
    {
    }

    /// <summary>
    /// A hash that detects a change after the file was applied. Line endings do not count. The marker lines are
    /// excluded, so that they can be added to a file that some databases have already applied.
    /// </summary>
    public string Checksum { get; private set; } = "";

    /// <summary>The number of characters.</summary>
    public long Length { get; private set; }

    /// <summary>Whether the text has U+FFFD, which a decoder substitutes for invalid bytes.</summary>
    public bool HasReplacementCharacter { get; private set; }

    /// <summary>The marker lines, or null if the text has none.</summary>
    public MarkerLines? Markers { get; private set; }

    /// <param name="chunks">The text, in parts. It is enumerated again if it has a marker.</param>
    public static SqlDigest Of(IEnumerable<string> chunks)
    {
        var digest = new SqlDigest();
        var hasMarker = false;
        var previous = "";
        using var hash = new TextHash();
        foreach (var chunk in chunks)
        {
            digest.Length += chunk.Length;
            digest.HasReplacementCharacter |= chunk.Contains('\uFFFD', StringComparison.Ordinal);
            hasMarker = hasMarker || HasMarker(chunk) || HasMarker(previous + Beginning(chunk));
            if (!hasMarker)
                hash.Append(WithLineFeeds(previous, chunk));
            previous = Ending(previous + Ending(chunk));
        }

        digest.Checksum = hasMarker ? digest.HashWithoutMarkers(WithLineFeeds(chunks)) : hash.Finish();
        return digest;
    }

    private static bool HasMarker(string text) => text.Contains(MarkerLines.Word, StringComparison.OrdinalIgnoreCase);

    private static string Beginning(string text) => text[..Math.Min(text.Length, MarkerLines.Word.Length)];

    private static string Ending(string text) => text[Math.Max(0, text.Length - MarkerLines.Word.Length)..];

    /// <summary>A CR LF pair is one line ending, even if it is divided between two chunks.</summary>
    private static string WithLineFeeds(string previous, string chunk) =>
        (previous.EndsWith('\r') && chunk.StartsWith('\n') ? chunk[1..] : chunk).ReplaceLineEndings("\n");

    private static IEnumerable<string> WithLineFeeds(IEnumerable<string> chunks)
    {
        var previous = "";
        foreach (var chunk in chunks.Where(chunk => chunk.Length > 0))
        {
            yield return WithLineFeeds(previous, chunk);
            previous = chunk;
        }
    }

    private string HashWithoutMarkers(IEnumerable<string> chunks)
    {
        Markers = new MarkerLines(chunks);
        using var hash = new TextHash();
        foreach (var chunk in Markers.RemoveFrom(chunks))
            hash.Append(chunk);
        return hash.Finish();
    }

    /// <summary>Hashes a text as UTF-8. The encoder joins a surrogate pair that is divided between chunks.</summary>
    private sealed class TextHash : IDisposable
    {
        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
        private byte[] _bytes = [];

        public void Append(string text, bool isLast = false)
        {
            var size = Encoding.UTF8.GetMaxByteCount(text.Length);
            if (_bytes.Length < size)
                _bytes = new byte[size];
            _hash.AppendData(_bytes, 0, _encoder.GetBytes(text, _bytes, flush: isLast));
        }

        public string Finish()
        {
            Append("", isLast: true);
            return Convert.ToHexStringLower(_hash.GetHashAndReset());
        }

        public void Dispose() => _hash.Dispose();
    }
}
