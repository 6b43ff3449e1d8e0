using System.Text.Json;
using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>The members of one election. Each has one file, which only that member writes.</summary>
/// <remarks>
/// A member is stale if its file has not changed for the node timeout, by the removing node's clock. Every listing
/// counts as an observation; otherwise the timeout would start only at the first removal attempt. Only changed files
/// are read, because with a hundred members in one process, each heartbeat would otherwise read a hundred files.
/// </remarks>
internal sealed class MemberFiles(string path, StoreFolder folder, TimeProvider clock)
{
    private const string Extension = ".member";

    /// <summary>
    /// Two writes within one tick of the file system's clock have the same timestamp, so a member file that was younger
    /// than this interval when it was read is read again.
    /// </summary>
    private static readonly TimeSpan TimestampResolution = TimeSpan.FromMilliseconds(50);

    /// <summary>The system clock that timestamps files, which may differ from the store's clock.</summary>
    private static readonly TimeProvider FilesClock = BootClock.Instance;

    private readonly Lock _gate = new();
    private readonly HeartbeatTracker<string> _tracker = new(clock);
    private Dictionary<string, MemberFile> _files = [];

    public IReadOnlyList<Member> Heartbeat(Member self)
    {
        lock (_gate)
        {
            Directory.CreateDirectory(path);
            var file = FileOf(self.Id);
            var now = clock.GetUtcNow();
            var joined = Parse(SharedFile.TryRead(file))?.Joined ?? now;
            var member = self with { Joined = joined, LastHeartbeat = now };
            folder.Replace(file, JsonSerializer.Serialize(member, FileJson.Default.Member));
        }

        return List();
    }

    public IReadOnlyList<Member> List()
    {
        lock (_gate)
        {
            Refresh();
            return _files.Values.Select(f => f.Member).OfType<Member>().Ranked();
        }
    }

    public void Leave(CandidateId id)
    {
        lock (_gate)
        {
            if (Directory.Exists(path))
                SharedFile.Delete(FileOf(id));
        }
    }

    public int RemoveStale(TimeSpan nodeTimeout)
    {
        lock (_gate)
        {
            Refresh();
            var stale = _tracker.GetStale(nodeTimeout);
            foreach (var name in stale.Keys)
                SharedFile.Delete(Path.Combine(path, name));
            return stale.Count;
        }
    }

    private void Refresh()
    {
        var read = new Dictionary<string, MemberFile>();
        foreach (var name in StoreFolder.Names(path, Extension))
        {
            var info = new FileInfo(Path.Combine(path, name));
            var (written, length) = info.Exists ? (info.LastWriteTimeUtc, info.Length) : default;
            if (!_files.TryGetValue(name, out var file) || file.Written != written || file.Length != length ||
                !file.WasOld)
            {
                var wasOld = FilesClock.GetUtcNow().UtcDateTime - written > TimestampResolution;
                if (SharedFile.TryRead(info.FullName) is not { } text)
                    continue;
                file = new MemberFile(written, length, wasOld, text, Parse(text));
            }

            read[name] = file;
        }

        _files = read;
        _tracker.Update(read.Select(f => (f.Key, f.Value.Text, clock.GetUtcNow() - f.Value.Member?.LastHeartbeat)));
    }

    private sealed record MemberFile(DateTime Written, long Length, bool WasOld, string Text, Member? Member);

    /// <summary>
    /// Parses a member file, or returns null if a machine crash corrupted it. Its owner rewrites it, or it is removed
    /// as stale.
    /// </summary>
    private static Member? Parse(string? text) =>
        text is not null &&
            UntrustedJson.Parse(text, FileJson.Default.Member)
                is { Id: { NodeId: not null, Incarnation: not null } } member
            ? member
            : null;

    private string FileOf(CandidateId id) => Path.Combine(
        path, $"{StoreFolder.NameOf(id.NodeId)}~{StoreFolder.Digest(id.Incarnation, 16)}{Extension}");
}
