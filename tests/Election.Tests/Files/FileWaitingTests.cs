using System.Globalization;
using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Tests.Files;

/// <summary>
/// Tests waiting in the file store: polling without a file watcher, queue order, and progress despite suspended
/// processes.
/// </summary>
public sealed class FileWaitingTests : FolderFixture
{
    [Fact]
    public async Task Waiters_and_observers_fall_back_to_polling_when_no_file_watcher_is_available()
    {
        // The folder does not exist yet, so the process-wide watch receives no events, as on a system that has run out
        // of file watchers.
        var inactiveWatch = FolderWatch.Rent(Layout.Leases);
        try
        {
            var store = CreateStore();
            var leader = await Campaign(store, CreateCandidacy("node-1"));
            await using var watching = CreateStore().ObserveAsync("jobs", default).GetAsyncEnumerator();
            Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
            Assert.Equal(leader.Term.Token, watching.Current.Leader?.Term);
            var next = watching.MoveNextAsync().AsTask();
            var waiting = Campaign(
                CreateStore(),
                new Candidacy("jobs", new CandidateId("node-2", "x"), TimeSpan.FromSeconds(60))
                {
                    RetryPeriod = TimeSpan.FromMilliseconds(50),
                });
            await UntilWaiting(1);
            await store.ReleaseAsync(leader.Term, default);
            Assert.Equal("node-2", (await waiting.WaitAsync(WaitTimeout)).Term.Candidate.NodeId);
            Assert.True(await next.WaitAsync(WaitTimeout));
        }
        finally
        {
            inactiveWatch.Return();
        }
    }

    [Fact]
    public async Task When_a_lease_expires_the_second_queued_candidate_gives_the_first_time_to_acquire_it()
    {
        var leaseDuration = TimeSpan.FromSeconds(1);
        var unresponsive =
            await Campaign(CreateStore(), CreateCandidacy("node-1", leaseDuration: TimeSpan.FromSeconds(1)));
        // Simulates a suspended process at the head of the queue: its file lock shows that it is alive, but it never
        // acquires the lease.
        using var first = new FileStream(
            Path.Combine(LeaseDirectory, "0000000000~node-0~0~1.1.waiter"),
            FileMode.CreateNew,
            FileAccess.Write,
            FileShare.None);
        var second = await Campaign(CreateStore(), CreateCandidacy("node-2", leaseDuration: TimeSpan.FromSeconds(1)))
            .WaitAsync(WaitTimeout);
        var slot = leaseDuration / 4 / 5;
        Assert.True(
            second.AnchoredAt >= unresponsive.AnchoredAt + (leaseDuration + slot).ToTicksOf(BootClock.Instance),
            "The second waiter did not wait for the first.");
    }

    [Fact]
    public async Task A_candidate_whose_term_file_was_written_late_to_a_wiped_folder_waits_until_it_expires()
    {
        // Reproduces the simulated history with seed 66742: a renewal that the operating system delayed was written to
        // a term file with a higher number than that of the term that had started in the meantime.
        var leaseDuration = TimeSpan.FromSeconds(1);
        var (one, two) = (CreateStore(), CreateStore());
        var old = CreateCandidacy("node-1", leaseDuration: TimeSpan.FromSeconds(1));
        await Campaign(one, old);
        var delayedRecord = await File.ReadAllTextAsync(GetLastTermFile());
        File.Delete(GetLastTermFile());
        await Campaign(two, CreateCandidacy("node-2", leaseDuration: TimeSpan.FromSeconds(1)));
        var written = BootClock.Instance.GetTimestamp();
        await File.WriteAllTextAsync(
            TermFile(GetTermNumber(GetLastTermFile()) + 2),
            delayedRecord.Replace("\"version\":1", "\"version\":2", StringComparison.Ordinal));
        var next = await Campaign(one, old).WaitAsync(WaitTimeout);
        Assert.True(
            next.AnchoredAt >= written + leaseDuration.ToTicksOf(BootClock.Instance),
            "The candidate acquired the lease while another node still held it.");
    }

    [Fact]
    public async Task Files_held_open_by_a_suspended_process_do_not_block_renewal_heartbeat_write_or_failover()
    {
        var (one, two) = (CreateStore(), CreateStore());
        var leader = await Campaign(one, CreateCandidacy("node-1", leaseDuration: TimeSpan.FromSeconds(0.5)));
        var member = new Member("jobs", leader.Term.Candidate, Role.Leader, 0, null, 1);
        await one.HeartbeatAsync(member, default);
        await one.WriteAsync(leader.Term, "key", "1", default);
        await one.RenewAsync(leader.Term, TimeSpan.FromSeconds(60), default);

        // Open the files the same way as the store does. A process can be suspended at any point while it reads or
        // writes one of them.
        var held = new List<FileStream>();
        foreach (var file in Directory.EnumerateFiles(Layout.Root, "*", SearchOption.AllDirectories))
            held.Add(new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete));
        Assert.True(held.Count >= 3);

        Assert.Equal(RenewAnswer.Renewed, await one.RenewAsync(leader.Term, TimeSpan.FromSeconds(0.5), default));
        await one.HeartbeatAsync(member, default);
        await one.WriteAsync(leader.Term, "key", "2", default);
        var next = await Campaign(two, CreateCandidacy("node-2")).WaitAsync(WaitTimeout);
        await two.WriteAsync(next.Term, "key", "3", default);
        Assert.Equal("3", (await one.ReadAsync("jobs", "key", default))["key"]);
        foreach (var file in held)
            await file.DisposeAsync();
    }

    [Theory]
    [InlineData("jobs", "JOBS")]
    [InlineData("a.b", "A.b")]
    [InlineData("con", "CON")]
    public void Election_names_that_differ_only_by_case_get_distinct_paths_on_case_insensitive_file_systems(
        string one, string other)
    {
        foreach (var path in (Func<string, string>[])[Layout.LeaseOf, Layout.MembersOf, Layout.LedgerOf])
            Assert.NotEqual(path(one), path(other), StringComparer.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("con")]
    [InlineData("nul.txt")]
    [InlineData("..")]
    [InlineData("jobs.term")]
    [InlineData("tmp")]
    public void An_election_name_never_maps_to_a_device_a_parent_directory_or_a_store_file(string name)
    {
        var file = Path.GetFileName(Layout.LeaseOf(name));
        Assert.StartsWith("e-", file, StringComparison.Ordinal);
        Assert.Equal(Layout.Leases, Path.GetDirectoryName(Layout.LeaseOf(name)));
        Assert.DoesNotContain(Path.GetExtension(file), (string[])[".term", ".waiter", ".member", ".ledger", ".fence"]);
    }

    private string GetLastTermFile() => Directory.GetFiles(LeaseDirectory, "*.term").Max(StringComparer.Ordinal)!;

    private static long GetTermNumber(string file) =>
        long.Parse(Path.GetFileNameWithoutExtension(file), CultureInfo.InvariantCulture);
}
