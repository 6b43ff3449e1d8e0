using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.Storage;

/// <summary>
/// The write-ahead log of one election at one peer: hard state, log entries and the preceding snapshot, in one file.
/// Changes that must be persisted together form one frame, so they are atomic across a crash.
/// </summary>
internal sealed class GroupLog : IDisposable
{
    private const byte Format = 1;

    /// <summary>
    /// The size above which the Raft log file may be rewritten. Hard state changes grow the file even without new
    /// entries.
    /// </summary>
    private const long RewriteThreshold = 8 * 1024 * 1024;

    private readonly string _path;
    private readonly byte[] _header;
    private readonly List<LogEntry> _entries = [];
    private HardState? _hardState;
    private Snapshot? _snapshot;
    private FrameFile? _file;
    private long _liveBytes;

    private GroupLog(string path, byte[] header)
    {
        _path = path;
        _header = header;
    }

    private enum RecordKind : byte
    {
        End,
        HardState,
        Truncate,
        Entry,
        Snapshot,
    }

    /// <summary>The Raft state read from disk.</summary>
    public RestoredState Restored => new(_hardState, _snapshot, [.. _entries]) { HasLostState = HasLostState };

    /// <summary>
    /// Whether the Raft log was found corrupt and no leader has brought this peer up to date since. A marker file next
    /// to the log preserves this flag when the log is moved away, because an empty peer that voted immediately could
    /// elect a second leader.
    /// </summary>
    public bool HasLostState { get; private set; }

    /// <summary>The number of bytes of a torn write that were truncated when the log was opened.</summary>
    public long TruncatedBytes { get; private set; }

    public long LastIndex => _entries.Count > 0 ? _entries[^1].Index : _snapshot?.Index ?? 0;

    public long LastTerm => _entries.Count > 0 ? _entries[^1].Term : _snapshot?.Term ?? 0;

    /// <summary>Returns the entries after an index.</summary>
    public IEnumerable<LogEntry> After(long index) => _entries.Where(e => e.Index > index);

    /// <summary>Returns the total data size in bytes of the entries after an index.</summary>
    public long SizeAfter(long index) => After(index).Sum(e => (long)e.Data.Length);

    /// <summary>Opens the log and reads its file, if any. The file is created by the first write.</summary>
    /// <param name="path">The file path.</param>
    /// <param name="peer">The id of the peer that owns the log.</param>
    /// <param name="election">The election name.</param>
    /// <param name="afterFailure">
    /// Whether a write by this process failed. The data read may then exist only in the page cache and never be
    /// flushed, so the file is rewritten.
    /// </param>
    /// <exception cref="StoreUnavailableException">
    /// The log is corrupt or belongs to another peer. The message explains how to recover.
    /// </exception>
    public static GroupLog Open(string path, string peer, string election, bool afterFailure = false)
    {
        var log = new GroupLog(path, Bytes.Write(w =>
        {
            w.Write(Format);
            w.Write(peer);
            w.Write(election);
        }));
        try
        {
            log.HasLostState = File.Exists(log.MarkerPath);
            if (File.Exists(path))
            {
                log.Load();
                if (afterFailure)
                    log.Rewrite();
            }

            return log;
        }
        catch (InvalidDataException damaged)
        {
            log.Dispose();
            log.WriteMarker();
            throw new StoreUnavailableException(
                $"quorum: the log '{path}' cannot be used: {damaged.Message}. Make sure that all other peers are "
                + "running and one of them is the leader, then move this file away "
                + "and restart this node: it will recover its state from them and will not vote until it has. "
                + "Only if no peer has a log left, also delete the "
                + $"file '{Path.GetFileName(log.MarkerPath)}' next to it",
                damaged);
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Persists the changes in a <see cref="Ready"/> batch. They are durable when this returns.</summary>
    public void Store(Ready ready)
    {
        ApplyInMemory(ready);
        if (ready.Snapshot is not null || _file is null ||
            (_file.Length > RewriteThreshold && _file.Length > _liveBytes * 4))
        {
            Rewrite();
            return;
        }

        _file.Append(Bytes.Write(w =>
        {
            if (ready.HardState is { } hardState)
                WriteHardState(w, hardState);
            if (ready.TruncateFrom is { } truncateFrom)
            {
                w.Write((byte)RecordKind.Truncate);
                w.Write(truncateFrom);
            }

            foreach (var entry in ready.Entries)
                WriteEntry(w, entry);
            w.Write((byte)RecordKind.End);
        }));
    }

    /// <summary>
    /// Removes the corruption marker after a leader has brought this peer up to date, so that it may vote again.
    /// </summary>
    public void MarkRecovered()
    {
        SharedFile.Delete(MarkerPath);
        FolderSync.Flush(Path.GetDirectoryName(_path)!);
        HasLostState = false;
    }

    public void Dispose() => _file?.Dispose();

    private string MarkerPath => Path.Combine(Path.GetDirectoryName(_path)!, "forgotten");

    private void WriteMarker()
    {
        using (var marker = SharedFile.Retry(() => new FileStream(MarkerPath, FileMode.OpenOrCreate, FileAccess.Write)))
            marker.Flush(flushToDisk: true);
        FolderSync.Flush(Path.GetDirectoryName(_path)!);
    }

    private void ApplyInMemory(Ready ready)
    {
        _hardState = ready.HardState ?? _hardState;
        if (ready.Snapshot is { } snapshot)
        {
            _snapshot = snapshot;
            _entries.RemoveAll(e => e.Index <= snapshot.Index);
        }

        if (ready.TruncateFrom is { } truncateFrom)
            _entries.RemoveAll(e => e.Index >= truncateFrom);
        _entries.AddRange(ready.Entries);
    }

    private void Rewrite()
    {
        var frames = new List<byte[]>
        {
            _header,
            Bytes.Write(w =>
            {
                if (_snapshot is { } snapshot)
                {
                    w.Write((byte)RecordKind.Snapshot);
                    w.Write(snapshot);
                }

                if (_hardState is { } hardState)
                    WriteHardState(w, hardState);
                w.Write((byte)RecordKind.End);
            }),
        };
        frames.AddRange(_entries.Select(entry => Bytes.Write(w =>
        {
            WriteEntry(w, entry);
            w.Write((byte)RecordKind.End);
        })));
        FolderSync.Create(Path.GetDirectoryName(_path)!);
        // Some operating systems cannot replace an open file.
        _file?.Dispose();
        _file = null;
        FrameFile.Replace(_path, frames);
        _file = FrameFile.Open(_path, out _, out _);
        _liveBytes = _file.Length;
    }

    private void Load()
    {
        _file = FrameFile.Open(_path, out var frames, out var truncatedBytes);
        TruncatedBytes = truncatedBytes;
        _liveBytes = _file.Length;
        if (frames.Count == 0)
            throw new InvalidDataException("its header is damaged");
        if (!frames[0].AsSpan().SequenceEqual(_header))
            throw new InvalidDataException("it belongs to another peer, another election or another version");
        foreach (var frame in frames.Skip(1))
        {
            if (Bytes.TryRead(frame, Read) is null)
                throw new InvalidDataException("it contains an invalid record");
        }
    }

    private GroupLog? Read(BinaryReader reader)
    {
        while (true)
        {
            switch ((RecordKind)reader.ReadByte())
            {
                case RecordKind.End:
                    return this;
                case RecordKind.HardState:
                    _hardState = reader.ReadHardState();
                    break;
                case RecordKind.Truncate:
                    var truncateFrom = reader.ReadInt64();
                    _entries.RemoveAll(e => e.Index >= truncateFrom);
                    break;
                case RecordKind.Entry:
                    _entries.Add(reader.ReadEntry());
                    break;
                case RecordKind.Snapshot:
                    _snapshot = reader.ReadSnapshot();
                    break;
                default:
                    return null;
            }
        }
    }

    private static void WriteHardState(BinaryWriter writer, HardState hardState)
    {
        writer.Write((byte)RecordKind.HardState);
        writer.Write(hardState);
    }

    private static void WriteEntry(BinaryWriter writer, LogEntry entry)
    {
        writer.Write((byte)RecordKind.Entry);
        writer.Write(entry);
    }
}
