using System.Runtime.Versioning;
using AspireElection.Stores.Files;
using AspireElection.Tests.Stores;
using AspireElection.Timing;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Files;

/// <summary>Tests behavior that is specific to the file store.</summary>
public sealed class FileStoreTests : FolderFixture
{
    [Fact]
    public async Task Disposing_the_store_waits_for_a_write_that_its_caller_did_not_await()
    {
        var reader = CreateStore();
        for (var token = 1; token <= 20; token++)
        {
            var writer = CreateStore();
            var write = writer.WriteAsync(new("shop", new("one", "1"), token), "key", $"{token}", default);

            await writer.DisposeAsync();

            Assert.Equal($"{token}", (await reader.ReadAsync("shop", "key", default)).GetValueOrDefault("key"));
            await write;
        }
    }

    [Fact]
    public async Task Leases_and_fencing_tokens_are_correct_when_the_clocks_of_processes_disagree()
    {
        var (ahead, behind) = (
            new OffsetClock(TimeSpan.FromDays(9), TimeSpan.FromHours(5)),
            new OffsetClock(default, -TimeSpan.FromHours(5)));
        var (one, two) = (CreateStore(ahead), CreateStore(behind));
        var sent = BootClock.Instance.GetTimestamp();
        var first = await Campaign(one, CreateCandidacy("node-1", leaseDuration: TimeSpan.FromSeconds(0.5)))
            .WaitAsync(WaitTimeout);
        var second = await Campaign(two, CreateCandidacy("node-2", leaseDuration: TimeSpan.FromSeconds(0.5)))
            .WaitAsync(WaitTimeout);
        Assert.True(
            BootClock.Instance.GetElapsedTime(sent) >= TimeSpan.FromSeconds(0.5),
            "The lease expired early, so its expiry depends on a wall clock.");
        Assert.True(second.Term.Token > first.Term.Token);
        var third = await Campaign(one, CreateCandidacy("node-3", leaseDuration: TimeSpan.FromSeconds(0.5)))
            .WaitAsync(WaitTimeout);
        Assert.True(third.Term.Token > second.Term.Token);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"version\":1,\"tok")]
    [InlineData("{}")]
    [InlineData("null")]
    public async Task An_incomplete_term_file_of_a_crashed_process_blocks_acquisition_for_one_lease_duration(
        string content)
    {
        Directory.CreateDirectory(LeaseDirectory);
        File.WriteAllText(TermFile(7), content);
        var startedAt = BootClock.Instance.GetTimestamp();
        var grant = await Campaign(CreateStore(), CreateCandidacy("node-1", leaseDuration: TimeSpan.FromSeconds(0.3)))
            .WaitAsync(WaitTimeout);
        Assert.True(BootClock.Instance.GetElapsedTime(startedAt, grant.AnchoredAt) >= TimeSpan.FromSeconds(0.3));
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
    public void An_election_folder_on_a_network_file_system_is_rejected(string type, bool isRejected)
    {
        var folder = new StoreFolder(Folder, BootClock.Instance) { TypeOf = _ => type };
        var exception = Record.Exception(() => folder.Use(() => true));
        Assert.Equal(
            isRejected
                ? $"the election folder '{folder.Root}' is on a network file system ({type}), "
                + "which could cause two leaders. "
                    + "Choose a folder on a local disk, or another store."
                : null,
            exception?.Message);
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void The_default_election_folder_is_private_to_the_user_and_must_not_be_a_symbolic_link()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no Unix file modes.");
        var privateFolder = Path.Combine(Folder, "own");
        PrivateFolder.Ensure(privateFolder);
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute,
            File.GetUnixFileMode(privateFolder));
        File.SetUnixFileMode(privateFolder, File.GetUnixFileMode(privateFolder) | UnixFileMode.OtherWrite);
        PrivateFolder.Ensure(privateFolder);
        Assert.False(File.GetUnixFileMode(privateFolder).HasFlag(UnixFileMode.OtherWrite));
        var link = Directory.CreateSymbolicLink(Path.Combine(Folder, "link"), privateFolder).FullName;
        Assert.Contains(
            $"'{link}' is a link",
            Assert.Throws<StoreUnavailableException>(() => PrivateFolder.Ensure(link)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_default_election_folder_owned_by_another_user_is_rejected()
    {
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && !Environment.IsPrivilegedProcess,
            "Requires Linux and a user other than root.");
        Assert.Contains(
            "belongs to another user",
            Assert.Throws<StoreUnavailableException>(() => PrivateFolder.Ensure("/usr")).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_waiting_candidate_is_notified_of_a_lease_release_without_polling()
    {
        var (one, two) = (CreateStore(), CreateStore());
        var leader = await Campaign(one, CreateCandidacy("node-1", leaseDuration: TimeSpan.FromSeconds(3600)))
            .WaitAsync(WaitTimeout);
        // With this lease duration the waiter polls only after minutes, so a timely grant proves that it was notified.
        var waiting = Campaign(two, CreateCandidacy("node-2", leaseDuration: TimeSpan.FromSeconds(3600)));
        await UntilWaiting(1);
        await one.ReleaseAsync(leader.Term, default);
        await waiting.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_waiting_candidate_whose_process_died_is_skipped_and_its_queue_file_is_deleted()
    {
        var store = CreateStore();
        var leader = await Campaign(store, CreateCandidacy("node-1")).WaitAsync(WaitTimeout);
        var dead = Path.Combine(LeaseDirectory, "0000000000~node-0~0~1.1.waiter");
        File.WriteAllText(dead, string.Empty);
        var waiting = Campaign(CreateStore(), CreateCandidacy("node-2"));
        await UntilWaiting(2);
        var released = BootClock.Instance.GetTimestamp();
        await store.ReleaseAsync(leader.Term, default);
        Assert.Equal("node-2", (await waiting.WaitAsync(WaitTimeout)).Term.Candidate.NodeId);
        Assert.False(File.Exists(dead));
        Assert.True(BootClock.Instance.GetElapsedTime(released) < WaitTimeout);
    }

    [Fact]
    public async Task A_hung_waiting_candidate_delays_the_next_one_until_its_lease_reservation_expires()
    {
        var store = CreateStore();
        var leader = await Campaign(store, CreateCandidacy("node-1")).WaitAsync(WaitTimeout);
        using var hungWaiter = new FileStream(
            Path.Combine(LeaseDirectory, "0000000000~node-0~0~1.1.waiter"),
            FileMode.CreateNew,
            FileAccess.Write,
            FileShare.None);
        var waiting = Campaign(CreateStore(), CreateCandidacy("node-2"));
        await UntilWaiting(2);
        var released = BootClock.Instance.GetTimestamp();
        await store.ReleaseAsync(leader.Term, default);
        var grant = await waiting.WaitAsync(WaitTimeout);
        Assert.True(BootClock.Instance.GetElapsedTime(released, grant.AnchoredAt) >= TimeSpan.FromMilliseconds(250));
    }

    [Fact, Suite(TestSuite.Slow)]
    public async Task After_the_folder_is_wiped_a_candidate_rejoins_the_queue_and_waits_for_the_old_lease_to_end()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows cannot move a directory that contains an open file.");
        var store = CreateStore();
        // The lease is not renewed, and must outlast the steps up to the release on a busy machine.
        await Campaign(store, CreateCandidacy("node-1", leaseDuration: WaitTimeout / 2)).WaitAsync(WaitTimeout);
        var informed = new Candidacy("jobs", new CandidateId("node-2", "x"), TimeSpan.FromSeconds(60))
        {
            RetryPeriod = TimeSpan.FromMilliseconds(50),
        };
        var waiting = Campaign(CreateStore(), informed);
        await UntilWaiting(1);
        Directory.Move(Layout.Root, Path.Combine(Folder, "wiped"));
        await UntilWaiting(1);
        // The waiter remembers the term that was lost with the folder, so a candidate that never saw that term acquires
        // the lease. That candidate's release does not prove that the lost term has ended.
        var end = Assert.Single(informed.KnownTerms).EndsAt;
        var uninformed = await Campaign(store, CreateCandidacy("node-3")).WaitAsync(WaitTimeout);
        Assert.False(waiting.IsCompleted);
        await store.ReleaseAsync(uninformed.Term, default);
        Assert.True((await waiting.WaitAsync(WaitTimeout)).AnchoredAt >= end);
    }

    [Fact]
    public async Task If_the_election_folder_cannot_be_created_calls_throw_a_single_line_error_with_its_path()
    {
        var file = Path.Combine(Folder, "file");
        File.WriteAllText(file, "no folder");
        await using var store = new FileStore(file, BootClock.Instance);
        var term = new Term("jobs", new CandidateId("node-1", "x"), 5);
        var member = new Member("jobs", term.Candidate, Role.Follower, 0, null, 0);
        await AssertErrorNamesPathAsync(() => store.AcquireAsync(CreateCandidacy("node-1"), default).AsTask());
        await AssertErrorNamesPathAsync(() => store.HeartbeatAsync(member, default).AsTask());
        await AssertErrorNamesPathAsync(() => store.WriteAsync(term, "key", "value", default).AsTask());
        await AssertErrorNamesPathAsync(() =>
            store.ObserveAsync("jobs", default).GetAsyncEnumerator().MoveNextAsync().AsTask());

        async Task AssertErrorNamesPathAsync(Func<Task> operation)
        {
            var message = (await Assert.ThrowsAsync<StoreUnavailableException>(operation)).Message;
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
        var store = CreateStore();
        await Assert.ThrowsAsync<ArgumentException>(() => store.ListAsync(name, default).AsTask());
        var candidacy = new Candidacy("jobs", new CandidateId(name, "x"), TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<ArgumentException>(() => store.AcquireAsync(candidacy, default).AsTask());
    }

    [Fact]
    public void File_stores_in_one_process_share_one_folder_watcher()
    {
        Directory.CreateDirectory(LeaseDirectory);
        var (one, two) = (FolderWatch.Rent(Layout.Leases), FolderWatch.Rent(Layout.Leases));
        Assert.Same(one, two);
        one.Return();
        two.Return();
        var recreated = FolderWatch.Rent(Layout.Leases);
        Assert.NotSame(one, recreated);
        recreated.Return();
    }

    [Fact]
    public void Listeners_that_have_missed_the_same_notifications_restart_the_watcher_once()
    {
        var (watch, clock, restarts) = (FolderWatch.Rent(Layout.Leases), new FakeTimeProvider(), 0);
        using var listener = watch.Listen("jobs", _ => restarts++);

        for (var request = 0; request < 30; request++, clock.Advance(TimeSpan.FromMilliseconds(100)))
            watch.Restart(clock);
        watch.Return();

        Assert.Equal(2, restarts);
    }

    [Fact]
    public async Task Disposing_the_store_fails_pending_acquires_and_removes_their_queue_entries()
    {
        await Campaign(CreateStore(), CreateCandidacy("node-1")).WaitAsync(WaitTimeout);
        var store = CreateStore();
        var waiting = Campaign(store, CreateCandidacy("node-2"));
        await UntilWaiting(1);
        await store.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting.WaitAsync(WaitTimeout));
        Assert.Empty(Directory.GetFiles(LeaseDirectory, "*.waiter"));
    }
}
