using AspireElection.Stores.Records;

namespace AspireElection.Conformance;

/// <summary>Compare-and-swap: a write applies only to the expected version, atomically.</summary>
public abstract partial class RecordStoreConformance
{
    private const int RaceRounds = 10;

    private const string UniqueVersionRule =
        "A key must never get the same version twice, even after a data loss. Use a random value rather than a " +
        "counter or a timestamp.";

    [Fact]
    public async Task Adapter_creates_a_record_only_if_it_does_not_exist()
    {
        var (one, two) = (await OpenAdapterAsync(), await OpenAdapterAsync());
        var created = await one.CreateAsync(Key());
        await two.AssertConflictAsync(
            Key(), null, created, "WriteAsync must return null if expectedVersion is null and the record exists.");
    }

    [Fact]
    public async Task Adapter_reports_a_conflict_for_an_update_of_a_missing_record()
    {
        var adapter = await OpenAdapterAsync();
        var other = await adapter.CreateAsync(Key("other"));
        await adapter.AssertConflictAsync(
            Key(), other.Version, null, "WriteAsync must return null if it expects a version and no record exists.");
    }

    [Fact]
    public async Task Adapter_reports_a_conflict_for_a_stale_version()
    {
        var (one, two) = (await OpenAdapterAsync(), await OpenAdapterAsync());
        var stale = await one.CreateAsync(Key());
        var current = await two.UpdateAsync(Key(), stale);
        await one.AssertConflictAsync(
            Key(), stale.Version, current, "WriteAsync must return null if the record has another version.");
    }

    [Fact]
    public async Task Adapter_lets_only_one_of_concurrent_creates_succeed()
    {
        var clients = await OpenRacingClientsAsync();
        var winners = new List<StoredRecord?>();
        for (var round = 0; round < RaceRounds; round++)
            winners.Add(await RaceAsync(clients, Key($"{round}.record"), null));
        Assert.True(winners.Any(winner => winner is not null), "One of several concurrent creates must succeed.");
    }

    [Fact]
    public async Task Adapter_lets_only_one_of_concurrent_updates_succeed()
    {
        var clients = await OpenRacingClientsAsync();
        var first = await clients[0].CreateAsync(Key());
        var current = first;
        for (var round = 0; round < RaceRounds; round++)
            current = await RaceAsync(clients, Key(), current);
        Assert.True(current != first, "One of several concurrent updates must succeed.");
    }

    [Fact]
    public async Task Adapter_returns_a_new_version_for_each_write()
    {
        AdapterProbe[] clients = [await OpenAdapterAsync(), await OpenAdapterAsync()];
        await WriteNewVersionsAsync(clients, []);
    }

    [Fact]
    public async Task Adapter_does_not_repeat_or_accept_an_old_version_after_a_data_loss()
    {
        Assert.SkipWhen(Wipe is null, $"Override {nameof(Wipe)} to test a data loss.");
        HashSet<string> versions = [];
        var lost = await WriteNewVersionsAsync([await OpenAdapterAsync()], versions);
        await Wipe!();

        var adapter = await OpenAdapterAsync();
        await adapter.AssertReadAsync(Key(), null, $"{nameof(Wipe)} must erase all records.");
        await adapter.AssertConflictAsync(
            Key(), lost.Version, null, "WriteAsync must return null if the expected version has been lost.");
        await WriteNewVersionsAsync([adapter], versions);
    }

    /// <summary>
    /// Sends two writes per client concurrently, and returns the record afterwards. All of them may report a conflict,
    /// because a server may abort every transaction that interferes with another.
    /// </summary>
    private static async Task<StoredRecord?> RaceAsync(AdapterProbe[] clients, string key, StoredRecord? current)
    {
        var results = await Task.WhenAll(
            clients.Concat(clients).Select(c => c.TryWriteAsync(key, AdapterProbe.NewValue(), current?.Version)));
        var written = results.OfType<StoredRecord>().ToList();
        Assert.True(
            written.Count <= 1,
            $"{written.Count} of {results.Length} concurrent writes with the same expectedVersion succeeded. The " +
            "server must check the version and write in one atomic operation.");
        var expected = written.SingleOrDefault() ?? current;
        await clients[0].AssertReadAsync(key, expected, "WriteAsync must not change a record if it returns null.");
        return expected;
    }

    /// <summary>Opens clients that are already connected, so that their first writes overlap.</summary>
    private async Task<AdapterProbe[]> OpenRacingClientsAsync()
    {
        var clients = new AdapterProbe[4];
        for (var index = 0; index < clients.Length; index++)
        {
            clients[index] = await OpenAdapterAsync();
            await clients[index].AssertReadAsync(Key(), null, MissingRecordRule);
        }

        return clients;
    }

    /// <summary>Creates a record and updates it in quick succession, with a different client each time.</summary>
    private async Task<StoredRecord> WriteNewVersionsAsync(AdapterProbe[] clients, HashSet<string> versions)
    {
        StoredRecord? record = null;
        for (var write = 0; write < 10; write++)
        {
            var client = clients[write % clients.Length];
            record = await (record is null ? client.CreateAsync(Key()) : client.UpdateAsync(Key(), record));
            Assert.True(versions.Add(record.Version), $"{UniqueVersionRule} '{record.Version}' was repeated.");
        }

        return record!;
    }

    [Fact]
    public Task Adapter_updates_several_records() => UpdateSeveralAsync(hasConflicts: false);

    [Fact]
    public Task Adapter_updates_several_records_each_on_its_own_condition() => UpdateSeveralAsync(hasConflicts: true);

    private async Task UpdateSeveralAsync(bool hasConflicts)
    {
        const string Rule = "WriteManyAsync must write exactly the records whose version is the expected one.";
        var (one, two) = (await OpenAdapterAsync(), await OpenAdapterAsync());
        List<(RecordUpdate Update, StoredRecord? Kept)> cases = [];
        for (var index = 0; index < 12; index++)
        {
            var (key, isStale) = (Key($"{index}.record"), hasConflicts && index % 3 == 0);
            var first = await one.CreateAsync(key);
            cases.Add((new(key, $"value {index}", first.Version), isStale ? await one.UpdateAsync(key, first) : null));
        }

        var versions = await two.WriteManyAsync([.. cases.Select(entry => entry.Update)]);

        foreach (var (update, kept) in cases)
        {
            Assert.True(versions.ContainsKey(update.Key) == kept is null, $"{Rule} It misreported {update.Key}.");
            await one.AssertReadAsync(update.Key, kept ?? new(update.Value, versions[update.Key]), Rule);
        }
    }
}
