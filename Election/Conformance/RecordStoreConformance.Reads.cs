using System.Security.Cryptography;
using AspireElection.Stores.Records;

namespace AspireElection.Conformance;

/// <summary>Reads: every client gets exactly what was last written under a key.</summary>
public abstract partial class RecordStoreConformance
{
    private const int MaxKeyLength = 136;

    private const int MaxKeysPerRead = 200;

    private const string MissingRecordRule = "ReadAsync must return null if the record does not exist.";

    [Fact]
    public async Task Adapter_returns_null_for_a_missing_record() =>
        await (await OpenAdapterAsync()).AssertReadAsync(Key(), null, MissingRecordRule);

    [Fact]
    public async Task Adapter_returns_each_acknowledged_write_to_every_client()
    {
        AdapterProbe[] clients = [await OpenAdapterAsync(), await OpenAdapterAsync()];
        await clients[1].AssertReadAsync(Key(), null, MissingRecordRule);
        StoredRecord? record = null;
        for (var write = 0; write < 10; write++)
        {
            var writer = clients[write % clients.Length];
            record = await (record is null ? writer.CreateAsync(Key()) : writer.UpdateAsync(Key(), record));
            foreach (var reader in clients)
            {
                await reader.AssertReadAsync(
                    Key(),
                    record,
                    "ReadAsync must return the value of the last write, and the version exactly as WriteAsync " +
                    "returned it. Do not read from a cache or a replica.");
            }
        }
    }

    [Fact]
    public Task Adapter_distinguishes_keys_that_differ_only_in_case() => AssertSeparateRecordsAsync(
        "Keys are case-sensitive. Use a binary collation, or encode them.", Key("shop"), Key("Shop"), Key("SHOP"));

    [Fact]
    public Task Adapter_distinguishes_keys_that_differ_only_in_punctuation_or_leading_dots() =>
        AssertSeparateRecordsAsync(
            "The characters . _ - are significant anywhere in a key. Encode those that the server does not accept.",
            [
                .. new[] { "a.b", "a..b", "a_b", "a-b", "ab", "a" }.Select(Key),
                .. new[] { ".", "..", "_", "-" }.Select(prefix => prefix + Key("a")),
            ]);

    [Fact]
    public Task Adapter_distinguishes_the_longest_keys_by_their_last_character() => AssertSeparateRecordsAsync(
        $"Keys have up to {MaxKeyLength} characters, and must not be truncated.",
        Key().PadRight(MaxKeyLength - 1, 'N') + "a",
        Key().PadRight(MaxKeyLength - 1, 'N') + "b");

    [Fact]
    public async Task Adapter_returns_a_value_of_the_maximum_length_unchanged_and_replaces_it_with_a_short_one()
    {
        var (one, two) = (await OpenAdapterAsync(), await OpenAdapterAsync());
        var printable = Enumerable.Range(' ', '~' - ' ' + 1).Select(code => (char)code).ToArray();
        // Random text cannot pass by being compressed. The braces surround it as they do every real value.
        var value = $"{{{RandomNumberGenerator.GetString(printable, MaxValueLength - 2)}}}";
        var longest = await one.UpdateAsync(Key(), await one.CreateAsync(Key()), value);
        await two.AssertReadAsync(
            Key(), longest, $"Values have up to {MaxValueLength} ASCII characters, and must be returned unchanged.");

        var shorter = await two.UpdateAsync(Key(), longest);
        await one.AssertReadAsync(Key(), shorter, "WriteAsync must replace the whole value.");
    }

    [Fact]
    public async Task Adapter_reads_200_keys_together_and_omits_the_missing_ones()
    {
        const string Rule = "ReadManyAsync must return every requested record that exists, and no other.";
        var (one, two) = (await OpenAdapterAsync(), await OpenAdapterAsync());
        var keys = Enumerable.Range(0, MaxKeysPerRead).Select(index => Key($"{index}.record")).ToList();
        await one.CreateAsync(Key("unrequested"));
        // More than 100 records exist, because that is a common page size.
        var expected = new Dictionary<string, StoredRecord>();
        foreach (var chunk in keys.Where((_, index) => index % 5 is 0 or 2 or 4).Chunk(4))
        {
            foreach (var (key, record) in chunk.Zip(await Task.WhenAll(chunk.Select(key => one.CreateAsync(key)))))
                expected[key] = record;
        }

        var actual = await two.ReadManyAsync(keys);
        foreach (var key in keys.Union(actual.Keys))
            AdapterProbe.AssertRecord(expected.GetValueOrDefault(key), actual.GetValueOrDefault(key), key, Rule);
        Assert.True(actual.Count == expected.Count, $"{Rule} It must omit a missing key rather than map it to null.");
    }

    [Fact]
    public async Task Adapter_returns_the_current_time_or_null()
    {
        var adapter = await OpenAdapterAsync();
        var tolerance = TimeSpan.FromMinutes(1);
        var before = DateTimeOffset.UtcNow;
        var time = await adapter.GetTimeAsync();
        Assert.True(
            time is null || (time >= before - tolerance && time <= DateTimeOffset.UtcNow + tolerance),
            $"GetTimeAsync must return the server's current time or null. It returned {time:O} at {before:O}. Check " +
            "the unit, the time zone and the server's clock.");
    }

    private async Task AssertSeparateRecordsAsync(string rule, params string[] keys)
    {
        var (one, two) = (await OpenAdapterAsync(), await OpenAdapterAsync());
        var expected = new Dictionary<string, StoredRecord>();
        foreach (var key in keys)
        {
            await two.AssertReadAsync(key, null, rule);
            expected[key] = await one.UpdateAsync(key, await one.CreateAsync(key, rule));
        }

        var together = await two.ReadManyAsync(keys);
        foreach (var key in keys)
        {
            await two.AssertReadAsync(key, expected[key], rule);
            AdapterProbe.AssertRecord(expected[key], together.GetValueOrDefault(key), key, $"ReadManyAsync: {rule}");
        }
    }
}
