using System.Runtime.Versioning;
using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>Tests behavior that is specific to the file store.</summary>
public sealed class FileStoreTests : FolderFixture
{
    [Fact]
    public async Task Leases_and_tokens_are_correct_when_the_clocks_of_processes_disagree()
    {
        var (ahead, behind) = (new OffsetClock(TimeSpan.FromDays(9), TimeSpan.FromHours(5)), new OffsetClock(default, -TimeSpan.FromHours(5)));
        var (one, two) = (NewStore(ahead), NewStore(behind));
        var sent = BootClock.Instance.GetTimestamp();
        var first = await Campaign(one, Stand("node-1", lease: TimeSpan.FromSeconds(0.5))).WaitAsync(Bound);
        var second = await Campaign(two, Stand("node-2", lease: TimeSpan.FromSeconds(0.5))).WaitAsync(Bound);
        Assert.True(BootClock.Instance.GetElapsedTime(sent) >= TimeSpan.FromSeconds(0.5), "The lease expired early, so its expiry depends on a wall clock.");
        Assert.True(second.Term.Token > first.Term.Token);
        var third = await Campaign(one, Stand("node-3", lease: TimeSpan.FromSeconds(0.5))).WaitAsync(Bound);
        Assert.True(third.Term.Token > second.Term.Token);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"version\":1,\"tok")]
    [InlineData("{}")]
    [InlineData("null")]
    public async Task An_incomplete_term_file_of_a_crashed_process_blocks_acquisition_for_one_lease_duration(string left)
    {
        Directory.CreateDirectory(SeatFolder);
        File.WriteAllText(TermFile(7), left);
        var began = BootClock.Instance.GetTimestamp();
        var grant = await Campaign(NewStore(), Stand("node-1", lease: TimeSpan.FromSeconds(0.3))).WaitAsync(Bound);
        Assert.True(BootClock.Instance.GetElapsedTime(began, grant.AnchoredAt) >= TimeSpan.FromSeconds(0.3));
        Assert.True(File.Exists(TermFile(8)));
    }

    /// <summary>The file system type is injected, because the tests cannot mount a network file system.</summary>
    [Theory]
    [InlineData("nfs", true)]
    [InlineData("nfs4", true)]
    [InlineData("smb2", true)]
    [InlineData("cifs", true)]
    [InlineData("ext3", false)]
    [InlineData("overlayfs", false)]
    [InlineData("", false)]
    public void A_folder_on_a_network_file_system_is_rejected(string type, bool refused)
    {
        var folder = new StoreFolder(Folder, BootClock.Instance) { TypeOf = _ => type };
        var trouble = Record.Exception(() => folder.Use(() => true));
        Assert.Equal(refused ? $"the election folder '{folder.Root}' is on a network file system ({type}), over which two nodes could lead. "
            + "Choose a folder on a disk of this machine, or another store." : null, trouble?.Message);
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void The_default_folder_is_private_to_the_user_and_must_not_be_a_symbolic_link()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no Unix file modes.");
        var own = Path.Combine(Folder, "own");
        OwnFolder.Ensure(own);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(own));
        File.SetUnixFileMode(own, File.GetUnixFileMode(own) | UnixFileMode.OtherWrite);
        OwnFolder.Ensure(own);
        Assert.False(File.GetUnixFileMode(own).HasFlag(UnixFileMode.OtherWrite));
        var link = Directory.CreateSymbolicLink(Path.Combine(Folder, "link"), own).FullName;
        Assert.Contains($"'{link}' is a link", Assert.Throws<StoreUnavailableException>(() => OwnFolder.Ensure(link)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_default_folder_owned_by_another_user_is_rejected()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && !Environment.IsPrivilegedProcess, "Requires Linux and a user other than root.");
        Assert.Contains("belongs to another user", Assert.Throws<StoreUnavailableException>(() => OwnFolder.Ensure("/usr")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_waiter_is_notified_of_a_release_without_polling()
    {
        var (one, two) = (NewStore(), NewStore());
        var leader = await Campaign(one, Stand("node-1", lease: TimeSpan.FromSeconds(3600))).WaitAsync(Bound);
        // With this lease duration the waiter polls only after minutes, so a timely grant proves that it was notified.
        var waiting = Campaign(two, Stand("node-2", lease: TimeSpan.FromSeconds(3600)));
        await UntilWaiting(1);
        await one.ReleaseAsync(leader.Term, default);
        await waiting.WaitAsync(Bound);
    }

    [Fact]
    public async Task A_dead_waiter_is_skipped_and_its_file_is_deleted()
    {
        var store = NewStore();
        var leader = await Campaign(store, Stand("node-1")).WaitAsync(Bound);
        var dead = Path.Combine(SeatFolder, "0000000000~node-0~0~1.1.waiter");
        File.WriteAllText(dead, string.Empty);
        var waiting = Campaign(NewStore(), Stand("node-2"));
        await UntilWaiting(2);
        var released = BootClock.Instance.GetTimestamp();
        await store.ReleaseAsync(leader.Term, default);
        Assert.Equal("node-2", (await waiting.WaitAsync(Bound)).Term.Candidate.NodeId);
        Assert.False(File.Exists(dead));
        Assert.True(BootClock.Instance.GetElapsedTime(released) < Bound);
    }

    [Fact]
    public async Task A_hung_waiter_delays_the_next_waiter_by_one_reservation()
    {
        var store = NewStore();
        var leader = await Campaign(store, Stand("node-1")).WaitAsync(Bound);
        using var hanging = new FileStream(
            Path.Combine(SeatFolder, "0000000000~node-0~0~1.1.waiter"), FileMode.CreateNew, FileAccess.Write, FileShare.None);
        var waiting = Campaign(NewStore(), Stand("node-2"));
        await UntilWaiting(2);
        var released = BootClock.Instance.GetTimestamp();
        await store.ReleaseAsync(leader.Term, default);
        var grant = await waiting.WaitAsync(Bound);
        Assert.True(BootClock.Instance.GetElapsedTime(released, grant.AnchoredAt) >= TimeSpan.FromMilliseconds(250));
    }

    [Fact]
    public async Task A_waiter_rejoins_the_queue_after_the_folder_is_wiped_and_waits_for_the_lost_lease()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows cannot move a directory that contains an open file.");
        var store = NewStore();
        await Campaign(store, Stand("node-1", lease: TimeSpan.FromSeconds(3))).WaitAsync(Bound);
        var knowing = new Candidacy("jobs", new CandidateId("node-2", "x"), TimeSpan.FromSeconds(60))
        {
            RetryPeriod = TimeSpan.FromMilliseconds(50),
        };
        var waiting = Campaign(NewStore(), knowing);
        await UntilWaiting(1);
        Directory.Move(Layout.Root, Path.Combine(Folder, "wiped"));
        await UntilWaiting(1);
        // The waiter remembers the term that was lost with the folder, so a candidate that never saw that term acquires
        // the lease. Its release does not prove that the lost term has ended.
        var end = Assert.Single(knowing.KnownTerms).EndsAt;
        var ignorant = await Campaign(store, Stand("node-3")).WaitAsync(Bound);
        Assert.False(waiting.IsCompleted);
        await store.ReleaseAsync(ignorant.Term, default);
        Assert.True((await waiting.WaitAsync(Bound)).AnchoredAt >= end);
    }

    [Fact]
    public async Task If_the_folder_cannot_be_created_calls_throw_a_single_line_error_with_its_path()
    {
        var file = Path.Combine(Folder, "file");
        File.WriteAllText(file, "no folder");
        await using var store = new FileStore(file, BootClock.Instance);
        var term = new Term("jobs", new CandidateId("node-1", "x"), 5);
        var member = new Member("jobs", term.Candidate, Role.Follower, 0, null, 0);
        await Names(() => store.AcquireAsync(Stand("node-1"), default).AsTask());
        await Names(() => store.HeartbeatAsync(member, default).AsTask());
        await Names(() => store.WriteAsync(term, "key", "value", default).AsTask());
        await Names(() => store.ObserveAsync("jobs", default).GetAsyncEnumerator().MoveNextAsync().AsTask());

        async Task Names(Func<Task> use)
        {
            var message = (await Assert.ThrowsAsync<StoreUnavailableException>(use)).Message;
            Assert.Contains(file, message, StringComparison.Ordinal);
            Assert.DoesNotContain('\n', message);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("../jobs")]
    [InlineData("a/b")]
    [InlineData("a~b")]
    public async Task An_invalid_election_name_or_node_id_throws_ArgumentException(string name)
    {
        var store = NewStore();
        await Assert.ThrowsAsync<ArgumentException>(() => store.ListAsync(name, default).AsTask());
        var candidacy = new Candidacy("jobs", new CandidateId(name, "x"), TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<ArgumentException>(() => store.AcquireAsync(candidacy, default).AsTask());
    }

    [Fact]
    public void Stores_in_one_process_share_one_folder_watcher()
    {
        Directory.CreateDirectory(SeatFolder);
        var (one, two) = (FolderWatch.Rent(Layout.Seats), FolderWatch.Rent(Layout.Seats));
        Assert.Same(one, two);
        one.Return();
        two.Return();
        var anew = FolderWatch.Rent(Layout.Seats);
        Assert.NotSame(one, anew);
        anew.Return();
    }

    [Fact]
    public async Task Disposing_the_store_fails_pending_acquires_and_removes_their_queue_entries()
    {
        await Campaign(NewStore(), Stand("node-1")).WaitAsync(Bound);
        var store = NewStore();
        var waiting = Campaign(store, Stand("node-2"));
        await UntilWaiting(1);
        await store.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting.WaitAsync(Bound));
        Assert.Empty(Directory.GetFiles(SeatFolder, "*.waiter"));
    }
}
