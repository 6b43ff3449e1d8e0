using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Tests that a renewal and a takeover of the same term never both succeed, no matter where either process is
/// suspended.
/// </summary>
public sealed class TermFilesTests(ITestOutputHelper output) : FolderFixture
{
    [Fact]
    public void A_takeover_based_on_a_version_that_was_since_renewed_fails_and_the_leader_keeps_the_lease()
    {
        var (leader, challenger) = (NewTerms(), NewTerms());
        var grant = leader.TryTake(leader.Look(), Stand("node-1"))!;
        var silent = challenger.Look();
        Assert.True(leader.Rewrite(grant.Term, r => r));
        Assert.Null(challenger.TryTake(silent, Stand("node-2")));
        Assert.True(leader.Rewrite(grant.Term, r => r));
        Assert.Equal(silent.Number, challenger.Look().Number);
    }

    [Fact]
    public void A_renewal_after_a_takeover_fails()
    {
        var (leader, challenger) = (NewTerms(), NewTerms());
        var first = leader.TryTake(leader.Look(), Stand("node-1"))!;
        var second = challenger.TryTake(challenger.Look(), Stand("node-2"))!;
        Assert.False(leader.Rewrite(first.Term, r => r));
        Assert.True(challenger.Rewrite(second.Term, r => r));
        Assert.True(second.Term.Token > first.Term.Token);
    }

    [Fact]
    public void An_empty_next_term_file_ends_the_previous_term_and_has_no_holder()
    {
        var terms = NewTerms();
        var grant = terms.TryTake(terms.Look(), Stand("node-1"))!;
        var next = terms.Look().Number + 1;
        File.WriteAllText(TermFile(next), string.Empty);
        Assert.False(terms.Rewrite(grant.Term, r => r));
        Assert.Equal(next, terms.Look().Number);
        Assert.Null(terms.Look().Record);
    }

    [Fact]
    public void A_candidate_suspended_for_many_terms_fails_to_acquire_and_deletes_its_term_file()
    {
        var (terms, sleeper) = (NewTerms(), NewTerms());
        var grant = terms.TryTake(terms.Look(), Stand("node-1"))!;
        var slept = sleeper.Look();
        for (var term = 0; term < 30; term++)
            grant = terms.TryTake(terms.Look(), Stand("node-1"))!;
        Assert.False(File.Exists(TermFile(slept.Number + 1)), "The next term file still exists, so the suspended candidate could not create it.");
        Assert.Null(sleeper.TryTake(slept, Stand("node-2")));
        Assert.False(File.Exists(TermFile(slept.Number + 1)), "The suspended candidate did not delete its term file.");
        Assert.True(terms.Rewrite(grant.Term, r => r));
    }

    [Fact]
    public void A_candidate_suspended_since_the_folder_was_empty_fails_to_acquire()
    {
        var (terms, sleeper) = (NewTerms(), NewTerms());
        var slept = sleeper.Look();
        for (var term = 0; term < 30; term++)
            Assert.NotNull(terms.TryTake(terms.Look(), Stand("node-1")));
        var last = terms.Look().Number;
        Assert.Null(sleeper.TryTake(slept, Stand("node-2")));
        Assert.Equal(last, terms.Look().Number);
    }

    [Fact]
    public void A_release_delayed_across_a_folder_wipe_does_not_release_a_later_term()
    {
        var (past, holder) = (NewTerms(), NewTerms());
        var old = past.TryTake(past.Look(), Stand("node-1"))!;
        var file = TermFile(past.Look().Number);
        Assert.True(past.Rewrite(old.Term, r => r with { Released = true }));
        var release = File.ReadAllText(file);
        // The first term number in an empty folder is derived from the clock, with a resolution of 100 ms.
        Assert.True(SpinWait.SpinUntil(() => TermFiles.FirstNumber(0, DateTimeOffset.UtcNow) > past.Look().Number, Bound));
        Directory.Delete(SeatFolder, recursive: true);
        Directory.CreateDirectory(SeatFolder);
        var grant = holder.TryTake(holder.Look(), Stand("node-2"))!;
        File.WriteAllText(file, release);
        Assert.True(holder.Look().Record!.IsHeldUnder(grant.Term));
        Assert.True(holder.Rewrite(grant.Term, r => r));
    }

    [Fact]
    public void Only_one_of_two_candidates_that_both_saw_an_empty_folder_acquires_the_lease()
    {
        var (one, other) = (NewTerms(), NewTerms());
        var (first, second) = (one.Look(), other.Look());
        Assert.NotNull(one.TryTake(first, Stand("node-1")));
        Assert.Null(other.TryTake(second, Stand("node-2")));
    }

    [Fact]
    public void Old_term_files_are_deleted_so_that_at_most_ten_remain()
    {
        var terms = NewTerms();
        Assert.NotNull(terms.TryTake(terms.Look(), Stand("node-1")));
        var first = terms.Look().Number;
        for (var term = 1; term < 40; term++)
            Assert.NotNull(terms.TryTake(terms.Look(), Stand("node-1")));
        Assert.InRange(Directory.GetFiles(SeatFolder).Length, 1, 10);
        Assert.Equal(first + 39, terms.Look().Number);
    }

    [Fact]
    public void The_age_of_a_record_version_is_measured_from_its_first_observation()
    {
        var (leader, observer) = (NewTerms(), NewTerms());
        var grant = leader.TryTake(leader.Look(), Stand("node-1"))!;
        var first = observer.Look();
        Assert.Equal(first.SeenAt, observer.Look().SeenAt);
        Assert.True(leader.Rewrite(grant.Term, r => r));
        Assert.True(observer.Look().SeenAt > first.SeenAt);
    }

    [Fact]
    public async Task A_racing_renewal_and_takeover_never_both_succeed()
    {
        var (leader, challenger) = (NewTerms(), NewTerms());
        var (renewals, takeovers, neither) = (0, 0, 0);
        var grant = leader.TryTake(leader.Look(), Stand("node-1"))!;
        using var together = new Barrier(2);
        var started = Clock.GetTimestamp();
        // On a busy machine the scheduler can favor one side for hundreds of rounds.
        for (var round = 0; round < 400 || ((renewals == 0 || takeovers == 0) && Clock.GetElapsedTime(started) < Bound); round++)
        {
            var silent = challenger.Look();
            var taking = Task.Factory.StartNew(() =>
            {
                together.SignalAndWait(Bound);
                return challenger.TryTake(silent, Stand("node-2"));
            }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            together.SignalAndWait(Bound);
            // The two operations take different amounts of time. A varying delay interleaves them at every step.
            Thread.SpinWait(round % 20 * 200);
            var renewed = leader.Rewrite(grant.Term, r => r);
            var taken = await taking;
            Assert.False(renewed && taken is not null, "Two candidates hold the lease.");
            renewals += renewed ? 1 : 0;
            takeovers += taken is not null ? 1 : 0;
            neither += !renewed && taken is null ? 1 : 0;
            grant = taken ?? grant;
        }

        output.WriteLine($"{renewals} renewals, {takeovers} takeovers, {neither} times neither");
        Assert.True(renewals > 0 && takeovers > 0, "One side never won, so the race was not exercised.");
    }

    private Terms NewTerms() => new(new TermFiles(new SeatFolder("jobs", Layout, () => throw new NotSupportedException("These tests do not use the wait queue.")), BootClock.Instance));

    /// <summary>
    /// A synchronous wrapper. Blocking is safe because all operations on a disk complete synchronously.
    /// </summary>
    private sealed class Terms(TermFiles files)
    {
        public LastTerm Look() => files.LookAsync().AsTask().GetAwaiter().GetResult();

        public Grant? TryTake(LastTerm last, Candidacy candidacy) => files.TryTakeAsync(last, candidacy).AsTask().GetAwaiter().GetResult();

        public bool Rewrite(Term term, Func<TermRecord, TermRecord> change) => files.RewriteAsync(term, change).AsTask().GetAwaiter().GetResult();
    }
}
