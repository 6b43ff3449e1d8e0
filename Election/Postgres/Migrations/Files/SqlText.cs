using System.Text;

namespace AspireElection.Migrations;

/// <summary>
/// The text of a SQL file. That of a file or a resource is read whenever it is needed and is not kept, because most
/// starts need only the <see cref="Digest"/>.
/// </summary>
internal sealed class SqlText
{
    /// <summary>A string of this length is still too small for the large object heap.</summary>
    private const int ChunkLength = 32 * 1024;

    private const int ExcerptOverlap = 4 * 1024;
    private const int LargeSize = 16 * 1024 * 1024;

    private readonly string _name = "";
    private readonly Func<Stream>? _open;

    /// <summary>Unlike the checksum, these also detect a moved marker, which shifts the statements.</summary>
    private readonly List<int> _chunkHashes = [];

    private string? _value;
    private SqlDigest? _digest;

    public SqlText(string value)
    {
        _value = value;
        Size = value.Length;
    }

    /// <param name="name">The file's name, for errors.</param>
    /// <param name="open">Opens a stream that can seek.</param>
    public SqlText(string name, Func<Stream> open)
    {
        _name = name;
        _open = open;
        using var stream = open();
        Size = stream.Length;
        _digest = SqlDigest.Of(ReadAndRemember(stream));
        HasInvalidBytes = _digest.HasReplacementCharacter && !IsValid(stream);
    }

    /// <summary>The number of bytes, or of characters if the text was given as a string.</summary>
    public long Size { get; }

    public bool HasInvalidBytes { get; }

    public SqlDigest Digest => _digest ??= SqlDigest.Of(ChunksOf(_value!));

    /// <summary>Cuts a text into the parts that <see cref="SqlDigest.Of"/> takes.</summary>
    public static IEnumerable<string> ChunksOf(string text)
    {
        for (var start = 0; start < text.Length; start += ChunkLength)
            yield return text.Substring(start, Math.Min(ChunkLength, text.Length - start));
    }

    /// <summary>Reads a string of a known length without a second copy of it.</summary>
    public static string ReadExactly(TextReader reader, int length) =>
        string.Create(length, reader, static (text, source) => source.ReadBlock(text));

    public string ReadAll()
    {
        if (_value is not null)
            return _value;

        using var reader = Open();
        return ReadExactly(reader, checked((int)Digest.Length));
    }

    /// <summary>Returns a copy that keeps the text in memory.</summary>
    public SqlText Load()
    {
        var loaded = (SqlText)MemberwiseClone();
        loaded._value = ReadAll();
        return loaded;
    }

    /// <summary>Returns a reader that throws instead of returning text that was changed after this call.</summary>
    /// <exception cref="InvalidOperationException">The text is no longer the one that was hashed.</exception>
    public TextReader Open()
    {
        if (_value is not null)
            return new StringReader(_value);

        // Each reader allocates up to twice the file's size, and what the previous one has read is garbage by now. The
        // collector would not free that in time to keep the peak below three times the size.
        if (Size >= LargeSize)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

        var stream = _open!();
        try
        {
            // A no-transaction file must be refused before its first statement runs.
            _ = ReadAndVerify(stream).Count();
            return new ChunkReader(ReadAndVerify(stream), stream);
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    /// <summary>Returns overlapping parts of the text, in which a caller can search for a short phrase.</summary>
    public IEnumerable<string> Excerpts()
    {
        if (_value is not null)
        {
            yield return _value;
            yield break;
        }

        using var stream = _open!();
        var overlap = "";
        foreach (var chunk in ChunksOf(stream, Encoding.UTF8))
        {
            yield return overlap + chunk;
            overlap = chunk[Math.Max(0, chunk.Length - ExcerptOverlap)..];
        }
    }

    private IEnumerable<string> ReadAndRemember(Stream stream)
    {
        _chunkHashes.Clear();
        foreach (var chunk in ChunksOf(stream, Encoding.UTF8))
        {
            _chunkHashes.Add(chunk.GetHashCode(StringComparison.Ordinal));
            yield return chunk;
        }
    }

    private IEnumerable<string> ReadAndVerify(Stream stream)
    {
        var count = 0;
        foreach (var chunk in ChunksOf(stream, Encoding.UTF8))
        {
            if (count == _chunkHashes.Count || _chunkHashes[count] != chunk.GetHashCode(StringComparison.Ordinal))
                throw SqlFileErrors.ChangedSinceStart(_name);

            count++;
            yield return chunk;
        }

        if (count < _chunkHashes.Count)
            throw SqlFileErrors.ChangedSinceStart(_name);
    }

    /// <summary>A byte order mark overrides the encoding.</summary>
    private static IEnumerable<string> ChunksOf(Stream stream, Encoding encoding)
    {
        stream.Position = 0;
        var size = (int)Math.Min(stream.Length + 1, ChunkLength);
        using var reader =
            new StreamReader(stream, encoding, detectEncodingFromByteOrderMarks: true, size, leaveOpen: true);
        var buffer = new char[size];
        int length;
        while ((length = reader.ReadBlock(buffer, 0, buffer.Length)) > 0)
            yield return new string(buffer, 0, length);
    }

    private static bool IsValid(Stream stream)
    {
        try
        {
            var strict = new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);
            _ = ChunksOf(stream, strict).Count();
            return true;
        }
        catch (DecoderFallbackException)
        {
            return false;
        }
    }
}
