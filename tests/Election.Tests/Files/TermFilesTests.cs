using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Tests.Files;

/// <summary>
/// Tests that a renewal and a takeover of the same term never both succeed, no matter where either process is
/// suspended.
/// </summary>
public sealed class TermFilesTests(ITestOutputHelper output) : FolderFixture
{
    [Fact]
    public void A_takeover_fails_if_the_leader_renewed_after_the_challenger_read_the_term_file()
    {
        var (leader, challenger) = (CreateTerms(), CreateTerms());
        var grant = leader.TryAcquire(leader.Read(), CreateCandidacy("node-1"))!;
        var snapshot = challenger.Read();
        Assert.True(leader.Rewrite(grant.Term, r => r));
        Assert.Null(challenger.TryAcquire(snapshot, CreateCandidacy("node-2")));
        Assert.True(leader.Rewrite(grant.Term, r => r));
        Assert.Equal(snapshot.Number, challenger.Read().Number);
    }

    [Fact]
    public void A_renewal_after_a_takeover_fails()
    {
        var (leader, challenger) = (CreateTerms(), CreateTerms());
        var first = leader.TryAcquire(leader.Read(), CreateCandidacy("node-1"))!;
        var second = challenger.TryAcquire(challenger.Read(), CreateCandidacy("node-2"))!;
        Assert.False(leader.Rewrite(first.Term, r => r));
        Assert.True(challenger.Rewrite(second.Term, r => r));
        Assert.True(second.Term.Token > first.Term.Token);
    }

    [Fact]
    public void An_empty_next_term_file_ends_the_previous_term_and_has_no_holder()
    {
        var terms = CreateTerms();
        var grant = terms.TryAcquire(terms.Read(), CreateCandidacy("node-1"))!;
        var next = terms.Read().Number + 1;
        File.WriteAllText(TermFile(next), string.Empty);
        Assert.False(terms.Rewrite(grant.Term, r => r));
        Assert.Equal(next, terms.Read().Number);
        Assert.Null(terms.Read().Record);
    }

    [Fact]
    public void A_candidate_suspended_for_many_terms_fails_to_acquire_and_deletes_its_term_file()
    {
        var (terms, suspended) = (CreateTerms(), CreateTerms());
        var grant = terms.TryAcquire(terms.Read(), CreateCandidacy("node-1"))!;
        var staleSnapshot = suspended.Read();
        for (var term = 0; term < 30; term++)
            grant = terms.TryAcquire(terms.Read(), CreateCandidacy("node-1"))!;
        Assert.False(
            File.Exists(TermFile(staleSnapshot.Number + 1)),
            "The next term file still exists, so the suspended candidate could not create it.");
        Assert.Null(suspended.TryAcquire(staleSnapshot, CreateCandidacy("node-2")));
        Assert.False(
            File.Exists(TermFile(staleSnapshot.Number + 1)), "The suspended candidate did not delete its term file.");
        Assert.True(terms.Rewrite(grant.Term, r => r));
    }

    [Fact]
    public void A_candidate_suspended_since_it_saw_an_empty_lease_folder_fails_to_acquire_the_lease()
    {
        var (terms, suspended) = (CreateTerms(), CreateTerms());
        var staleSnapshot = suspended.Read();
        for (var term = 0; term < 30; term++)
            Assert.NotNull(terms.TryAcquire(terms.Read(), CreateCandidacy("node-1")));
        var last = terms.Read().Number;
        Assert.Null(suspended.TryAcquire(staleSnapshot, CreateCandidacy("node-2")));
        Assert.Equal(last, terms.Read().Number);
    }

    [Fact]
    public void A_release_delayed_across_a_folder_wipe_does_not_release_a_later_term()
    {
        var (previousLeader, holder) = (CreateTerms(), CreateTerms());
        var old = previousLeader.TryAcquire(previousLeader.Read(), CreateCandidacy("node-1"))!;
        var file = TermFile(previousLeader.Read().Number);
        Assert.True(previousLeader.Rewrite(old.Term, r => r with { Released = true }));
        var release = File.ReadAllText(file);
        // The first term number in an empty folder is derived from the clock, with a resolution of 100 ms.
        Assert.True(
            SpinWait.SpinUntil(
                () => TermFiles.FirstNumber(0, DateTimeOffset.UtcNow) > previousLeader.Read().Number, WaitTimeout));
        Directory.Delete(LeaseDirectory, recursive: true);
        Directory.CreateDirectory(LeaseDirectory);
        var grant = holder.TryAcquire(holder.Read(), CreateCandidacy("node-2"))!;
        File.WriteAllText(file, release);
        Assert.True(holder.Read().Record!.IsHeldUnder(grant.Term));
        Assert.True(holder.Rewrite(grant.Term, r => r));
    }

    [Fact]
    public void Only_one_of_two_candidates_that_both_saw_an_empty_folder_acquires_the_lease()
    {
        var (one, other) = (CreateTerms(), CreateTerms());
        var (first, second) = (one.Read(), other.Read());
        Assert.NotNull(one.TryAcquire(first, CreateCandidacy("node-1")));
        Assert.Null(other.TryAcquire(second, CreateCandidacy("node-2")));
    }

    [Fact]
    public void Old_term_files_are_deleted_so_that_at_most_ten_remain()
    {
        var terms = CreateTerms();
        Assert.NotNull(terms.TryAcquire(terms.Read(), CreateCandidacy("node-1")));
        var first = terms.Read().Number;
        for (var term = 1; term < 40; term++)
            Assert.NotNull(terms.TryAcquire(terms.Read(), CreateCandidacy("node-1")));
        Assert.InRange(Directory.GetFiles(LeaseDirectory).Length, 1, 10);
        Assert.Equal(first + 39, terms.Read().Number);
    }

    [Fact]
    public void The_age_of_a_term_file_version_is_measured_from_when_it_was_first_read()
    {
        var (leader, observer) = (CreateTerms(), CreateTerms());
        var grant = leader.TryAcquire(leader.Read(), CreateCandidacy("node-1"))!;
        var first = observer.Read();
        Assert.Equal(first.SeenAt, observer.Read().SeenAt);
        Assert.True(leader.Rewrite(grant.Term, r => r));
        Assert.True(observer.Read().SeenAt > first.SeenAt);
    }

    [Fact]
    public async Task A_racing_renewal_and_takeover_never_both_succeed()
    {
        var (leader, challenger) = (CreateTerms(), CreateTerms());
        var (renewals, takeovers, neither) = (0, 0, 0);
        var grant = leader.TryAcquire(leader.Read(), CreateCandidacy("node-1"))!;
        using var barrier = new Barrier(2);
        var started = Clock.GetTimestamp();
        // On a busy machine the scheduler can favor either the renewal or the takeover for hundreds of rounds.
        for (var round = 0;
            round < 400 || ((renewals == 0 || takeovers == 0) && Clock.GetElapsedTime(started) < WaitTimeout);
            round++)
        {
            var snapshot = challenger.Read();
            var takeover = Task.Factory.StartNew(() =>
            {
                barrier.SignalAndWait(WaitTimeout);
                return challenger.TryAcquire(snapshot, CreateCandidacy("node-2"));
            }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            barrier.SignalAndWait(WaitTimeout);
            // The renewal and the takeover take different amounts of time. A varying delay interleaves them at every
            // step.
            Thread.SpinWait(round % 20 * 200);
            var renewed = leader.Rewrite(grant.Term, r => r);
            var taken = await takeover;
            Assert.False(renewed && taken is not null, "Two candidates hold the lease.");
            renewals += renewed ? 1 : 0;
            takeovers += taken is not null ? 1 : 0;
            neither += !renewed && taken is null ? 1 : 0;
            grant = taken ?? grant;
        }

        output.WriteLine($"{renewals} renewals, {takeovers} takeovers, {neither} times neither");
        Assert.True(renewals > 0 && takeovers > 0, "One side never won, so the race was not exercised.");
    }

    private BlockingTermFiles CreateTerms() => new(new TermFiles(
        new LeaseFolder("jobs", Layout, () =>
            throw new NotSupportedException("These tests do not use the wait queue.")),
        BootClock.Instance));

    /// <summary>
    /// A synchronous wrapper around the term files. Blocking is safe because all operations on a disk complete
    /// synchronously.
    /// </summary>
    private sealed class BlockingTermFiles(TermFiles files)
    {
        public LastTerm Read() => files.ReadLatestAsync().AsTask().GetAwaiter().GetResult();

        public Grant? TryAcquire(LastTerm last, Candidacy candidacy) =>
            files.TryAcquireAsync(last, candidacy).AsTask().GetAwaiter().GetResult();

        public bool Rewrite(Term term, Func<TermRecord, TermRecord> change) =>
            files.RewriteAsync(term, change).AsTask().GetAwaiter().GetResult();
    }
}
