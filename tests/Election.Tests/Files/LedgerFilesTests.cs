using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Files;

/// <summary>Tests the file store's ledger: its limit, and writers that crashed or stalled in a write.</summary>
public sealed class LedgerFilesTests : FolderFixture
{
    private readonly CancellationToken _none = CancellationToken.None;

    [Fact]
    public async Task A_leader_that_crashed_before_its_first_ledger_write_fences_older_terms_and_loses_no_data()
    {
        var store = CreateStore();
        await store.WriteAsync(CreateTerm(5), "key", "kept", _none);
        File.WriteAllText(Path.Combine(Layout.LedgerOf("jobs"), $"{6:D16}~dead.fence"), string.Empty);
        await Assert.ThrowsAsync<StaleTermException>(() =>
            store.WriteAsync(CreateTerm(5), "key", "stale", _none).AsTask());
        Assert.Equal("kept", (await store.ReadAsync("jobs", "", _none))["key"]);
        await store.WriteAsync(CreateTerm(7), "other", "x", _none);
        Assert.Equal(["key", "other"], (await store.ReadAsync("jobs", "", _none)).Keys.Order());
    }

    [Fact]
    public async Task A_ledger_file_written_late_by_an_older_term_is_never_read()
    {
        var store = CreateStore();
        await store.WriteAsync(CreateTerm(5), "key", "old", _none);
        var folder = Layout.LedgerOf("jobs");
        var old = Assert.Single(Directory.GetFiles(folder, "*.ledger"));
        var text = File.ReadAllText(old);
        await store.WriteAsync(CreateTerm(6), "key", "new", _none);
        File.WriteAllText(old, text);
        Assert.Equal("new", (await store.ReadAsync("jobs", "", _none))["key"]);
        await store.WriteAsync(CreateTerm(7), "other", "x", _none);
        Assert.Equal("new", (await store.ReadAsync("jobs", "", _none))["key"]);
        Assert.Single(Directory.GetFiles(folder, "*.ledger"));
        Assert.Single(Directory.GetFiles(folder, "*.fence"));
    }

    [Fact]
    public async Task A_corrupt_ledger_file_is_reported_and_never_treated_as_empty()
    {
        var store = CreateStore();
        await store.WriteAsync(CreateTerm(5), "key", "1", _none);
        var document = Assert.Single(Directory.GetFiles(Layout.LedgerOf("jobs"), "*.ledger"));
        File.WriteAllText(document, "{\"values\":");
        var exception =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => store.ReadAsync("jobs", "", _none).AsTask());
        Assert.Contains(document, exception.Message, StringComparison.Ordinal);
        Assert.Contains("Restore the file", exception.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            store.WriteAsync(CreateTerm(6), "key", "2", _none).AsTask());
    }

    [Fact]
    public async Task A_corrupt_member_file_is_not_listed_and_is_removed_as_stale()
    {
        var store = CreateStore();
        Directory.CreateDirectory(Layout.MembersOf("jobs"));
        File.WriteAllText(Path.Combine(Layout.MembersOf("jobs"), "x.member"), "{");
        Assert.Empty(await store.ListAsync("jobs", _none));
        var removed = 0;
        await Until(
            async () => (removed += await store.RemoveStaleAsync("jobs", TimeSpan.FromMilliseconds(20), _none)) > 0,
            "the corrupt member file is removed");
        Assert.Empty(Directory.GetFiles(Layout.MembersOf("jobs")));
    }

    [Fact]
    public async Task The_applications_values_are_limited_and_leave_room_for_job_states() =>
        await FullLedger.AssertJobStatesStillFitAsync<ArgumentException>(CreateStore(), CreateTerm(5));

    [Fact]
    public async Task A_ledger_that_is_already_above_the_limit_accepts_every_write_but_the_applications_growth()
    {
        Directory.CreateDirectory(Layout.LedgerOf("jobs"));
        File.WriteAllText(
            Path.Combine(Layout.LedgerOf("jobs"), $"{4:D16}~earlier.ledger"),
            $$$"""{"values":{"large":"{{{new string('x', 3_000_000)}}}","offset":"100"},"logs":{}}""");
        var store = CreateStore();

        await store.WriteAsync(CreateTerm(5), "offset", "200", _none);
        await store.WriteAsync(CreateTerm(5), "jobs/import", "state", _none);
        await Assert.ThrowsAsync<ArgumentException>(() => store.WriteAsync(CreateTerm(5), "new", "1", _none).AsTask());

        Assert.Equal(["jobs/import", "large", "offset"], (await store.ReadAsync("jobs", "", _none)).Keys.Order());
    }

    [Fact]
    public async Task The_writer_reads_one_entry_without_parsing_the_others()
    {
        var store = CreateStore();
        await Task.WhenAll(Enumerable.Range(0, 5000)
            .Select(key => store.WriteAsync(CreateTerm(5), $"key-{key:D4}", "value", _none).AsTask()));
        await store.ReadAsync("jobs", "key-0001", _none);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var read = store.ReadAsync("jobs", "key-0007", _none);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Single(await read);
        Assert.InRange(allocated, 0, 50_000);
    }

    [Fact]
    public async Task A_file_that_another_process_has_replaced_is_read_again_even_with_the_same_length_and_time()
    {
        var store = CreateStore();
        await store.WriteAsync(CreateTerm(5), "key", "one", _none);
        var document = Assert.Single(Directory.GetFiles(Layout.LedgerOf("jobs"), "*.ledger"));
        var writtenAt = File.GetLastWriteTimeUtc(document);

        await CreateStore().WriteAsync(CreateTerm(5), "key", "two", _none);
        File.SetLastWriteTimeUtc(document, writtenAt);

        await store.WriteAsync(CreateTerm(5), "other", "x", _none);
        Assert.Equal("two", (await store.ReadAsync("jobs", "key", _none))["key"]);
    }

    private static Term CreateTerm(long token) => new("jobs", new CandidateId("node-1", "x"), token);
}
