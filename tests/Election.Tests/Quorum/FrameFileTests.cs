using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Storage;

namespace AspireElection.Tests.Quorum;

/// <summary>
/// Tests that a Raft peer's persisted state survives a crash, and that corruption of its log file is detected.
/// </summary>
public sealed class FrameFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("quorum-log-").FullName;

    private string FilePath => Path.Combine(_folder, "log");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Frames_appended_to_the_Raft_log_file_are_read_back()
    {
        Write(3);
        Assert.Equal([0, 1, 2], Read(out var truncatedBytes));
        Assert.Equal(0, truncatedBytes);
    }

    [Fact]
    public void A_log_file_write_torn_at_any_byte_is_truncated_and_earlier_frames_are_kept()
    {
        Write(2);
        var whole = File.ReadAllBytes(FilePath);
        Write(3);
        var longer = File.ReadAllBytes(FilePath);
        for (var length = whole.Length + 1; length < longer.Length; length++)
        {
            File.WriteAllBytes(FilePath, longer[..length]);
            Assert.Equal([0, 1], Read(out var truncatedBytes));
            Assert.Equal(length - whole.Length, truncatedBytes);
            Assert.Equal(whole, File.ReadAllBytes(FilePath));
        }
    }

    [Fact]
    public void A_last_log_file_record_with_a_bad_checksum_is_truncated()
    {
        Write(3);
        var bytes = File.ReadAllBytes(FilePath);
        bytes[^2] ^= 0xFF;
        File.WriteAllBytes(FilePath, bytes);
        Assert.Equal([0, 1], Read(out _));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(9)]
    [InlineData(13)]
    [InlineData(20)]
    public void A_log_file_that_is_corrupt_anywhere_before_its_last_record_is_rejected(int offset)
    {
        Write(3);
        var bytes = File.ReadAllBytes(FilePath);
        bytes[offset] ^= 0xFF;
        File.WriteAllBytes(FilePath, bytes);
        var refused = Assert.Throws<InvalidDataException>(() => Read(out _));
        Assert.Contains("damaged at byte 0", refused.Message, StringComparison.Ordinal);
        Assert.Equal(bytes, File.ReadAllBytes(FilePath));
    }

    [Fact]
    public void Term_vote_log_and_snapshot_are_restored_as_they_were_stored()
    {
        using (var log = GroupLog.Open(FilePath, "a", "e"))
        {
            log.Store(new Ready
            {
                HardState = new HardState(7, "b", TimeSpan.FromSeconds(2)),
                TruncateFrom = 1,
                Entries = [Entry(1), Entry(2), Entry(3)],
            });
            log.Store(new Ready
            {
                HardState = new HardState(8, null, TimeSpan.Zero),
                TruncateFrom = 3,
                Entries = [Entry(3, term: 8)],
            });
        }

        using (var log = GroupLog.Open(FilePath, "a", "e"))
        {
            Assert.Equal(new HardState(8, null, TimeSpan.Zero), log.Restored.HardState);
            Assert.Equal([(1, 1), (2, 1), (3, 8)], log.Restored.Entries.Select(e => (e.Index, e.Term)));
            log.Store(new Ready { Snapshot = new Snapshot(2, 1, ["a", "b"], [9]) });
        }

        using var restored = GroupLog.Open(FilePath, "a", "e");
        Assert.Equal(2, restored.Restored.Snapshot!.Index);
        Assert.Equal(["a", "b"], restored.Restored.Snapshot.Eligible);
        Assert.Equal([(3, 8)], restored.Restored.Entries.Select(e => (e.Index, e.Term)));
        Assert.Equal(new HardState(8, null, TimeSpan.Zero), restored.Restored.HardState);
    }

    [Fact]
    public void After_a_failed_write_the_Raft_log_file_is_rewritten_with_the_same_state()
    {
        using (var log = GroupLog.Open(FilePath, "a", "e"))
        {
            log.Store(new Ready
            {
                HardState = new HardState(7, "b", TimeSpan.FromSeconds(2)),
                TruncateFrom = 1,
                Entries = [Entry(1), Entry(2)],
            });
            for (var term = 8; term < 20; term++)
                log.Store(new Ready { HardState = new HardState(term, null, TimeSpan.Zero) });
        }

        var before = new FileInfo(FilePath).Length;
        using var again = GroupLog.Open(FilePath, "a", "e", afterFailure: true);
        Assert.InRange(new FileInfo(FilePath).Length, 1, before - 1);
        again.Store(new Ready { TruncateFrom = 3, Entries = [Entry(3)] });
        again.Dispose();
        using var restored = GroupLog.Open(FilePath, "a", "e");
        Assert.Equal(new HardState(19, null, TimeSpan.Zero), restored.Restored.HardState);
        Assert.Equal([1, 2, 3], restored.Restored.Entries.Select(e => e.Index));
    }

    [Fact]
    public void The_log_of_another_peer_or_election_is_rejected_with_recovery_instructions()
    {
        using (var log = GroupLog.Open(FilePath, "a", "e"))
            log.Store(new Ready { HardState = new HardState(1, "a", TimeSpan.Zero) });
        foreach (var (peer, election) in (ReadOnlySpan<(string, string)>)[("b", "e"), ("a", "f")])
        {
            var refused = Assert.Throws<StoreUnavailableException>(() => GroupLog.Open(FilePath, peer, election));
            Assert.Contains("belongs to another peer", refused.Message, StringComparison.Ordinal);
            Assert.Contains("move this file away", refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_peer_is_marked_as_having_lost_state_after_its_corrupt_log_is_deleted_until_it_recovers()
    {
        using (var log = GroupLog.Open(FilePath, "a", "e"))
        {
            Assert.False(log.Restored.HasLostState);
            log.Store(new Ready { HardState = new HardState(7, "b", TimeSpan.Zero) });
        }

        var bytes = File.ReadAllBytes(FilePath);
        bytes[4] ^= 0xFF;
        File.WriteAllBytes(FilePath, bytes);
        Assert.Throws<StoreUnavailableException>(() => GroupLog.Open(FilePath, "a", "e"));
        File.Delete(FilePath);
        using (var log = GroupLog.Open(FilePath, "a", "e"))
            log.Store(new Ready { HardState = new HardState(8, null, TimeSpan.Zero) });
        using (var log = GroupLog.Open(FilePath, "a", "e"))
        {
            Assert.True(log.Restored.HasLostState);
            log.MarkRecovered();
        }

        using var restored = GroupLog.Open(FilePath, "a", "e");
        Assert.False(restored.Restored.HasLostState);
    }

    [Fact]
    public void A_peer_folder_can_be_opened_by_only_one_process_at_a_time()
    {
        using var first = new PeerFolder(_folder, "a");
        var refused = Assert.Throws<StoreUnavailableException>(() => new PeerFolder(_folder, "a"));
        Assert.Contains("another process", refused.Message, StringComparison.Ordinal);
        using var other = new PeerFolder(_folder, "A");
    }

    private static LogEntry Entry(long index, long term = 1) => new(index, term, EntryKind.Command, [1, 2, 3]);

    private void Write(int frames)
    {
        File.Delete(FilePath);
        using var file = FrameFile.Open(FilePath, out _, out _);
        for (byte i = 0; i < frames; i++)
            file.Append([i, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    }

    private int[] Read(out long truncatedBytes)
    {
        using var file = FrameFile.Open(FilePath, out var frames, out truncatedBytes);
        return [.. frames.Select(f => (int)f[0])];
    }
}
