namespace AspireElection.Migrations;

/// <summary>Reads a text that arrives in chunks, and disposes their source.</summary>
internal sealed class ChunkReader(IEnumerable<string> chunks, IDisposable source) : TextReader
{
    private readonly IEnumerator<string> _chunks = chunks.GetEnumerator();
    private ReadOnlyMemory<char> _unread;

    public override int Read()
    {
        Span<char> next = stackalloc char[1];
        return ReadBlock(next) == 0 ? -1 : next[0];
    }

    public override int ReadBlock(Span<char> buffer)
    {
        var filled = 0;
        while (filled < buffer.Length && (!_unread.IsEmpty || TryAdvance()))
        {
            var length = Math.Min(_unread.Length, buffer.Length - filled);
            _unread.Span[..length].CopyTo(buffer[filled..]);
            _unread = _unread[length..];
            filled += length;
        }

        return filled;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _chunks.Dispose();
            source.Dispose();
        }

        base.Dispose(disposing);
    }

    private bool TryAdvance()
    {
        if (!_chunks.MoveNext())
            return false;

        _unread = _chunks.Current.AsMemory();
        return true;
    }
}
