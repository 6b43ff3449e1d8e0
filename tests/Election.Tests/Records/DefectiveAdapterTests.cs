using System.Reflection;
using AspireElection.Conformance;
using AspireElection.Stores.Records;
using static AspireElection.Tests.Records.AdapterDefect;

namespace AspireElection.Tests.Records;

/// <summary>Verifies that the conformance suite detects typical mistakes in an adapter, and names the rule.</summary>
public sealed class DefectiveAdapterTests
{
    [Fact]
    public async Task An_adapter_without_a_defect_passes_every_direct_test()
    {
        Assert.NotEmpty(DirectTests(""));
        foreach (var test in DirectTests(""))
            await RunAsync(test, None);
    }

    [Theory]
    [InlineData(ThrowsForMissingRecord, "returns_null_for_a_missing", "report a missing record by returning null")]
    [InlineData(ThrowsForConflict, "reports_a_conflict_for_a_stale", "report a conflict by returning null")]
    [InlineData(CreateOverwrites, "creates_a_record_only", "expectedVersion is null and the record exists")]
    [InlineData(UpdateCreates, "reports_a_conflict_for_an_update", "expects a version and no record exists")]
    [InlineData(IgnoresVersion, "reports_a_conflict_for_a_stale", "the record has another version")]
    [InlineData(ChecksThenWrites, "lets_only_one_of_concurrent_creates", "one atomic operation")]
    [InlineData(ChecksThenWrites, "lets_only_one_of_concurrent_updates", "one atomic operation")]
    [InlineData(WritesDespiteConflict, "reports_a_conflict_for_a_stale", "must not change a record")]
    [InlineData(CachesReads, "returns_each_acknowledged_write", "Do not read from a cache")]
    [InlineData(QuotesVersionOnRead, "returns_each_acknowledged_write", "the version exactly as WriteAsync returned")]
    [InlineData(IgnoresCase, "distinguishes_keys_that_differ_only_in_case", "case-sensitive")]
    [InlineData(ReplacesDots, "distinguishes_keys_that_differ_only_in_punctuation", "significant anywhere")]
    [InlineData(TrimsLeadingDots, "distinguishes_keys_that_differ_only_in_punctuation", "significant anywhere")]
    [InlineData(TruncatesKeys, "distinguishes_the_longest_keys", "must not be truncated")]
    [InlineData(TruncatesValues, "returns_a_value_of_the_maximum_length", "65535 characters")]
    [InlineData(ConstantVersion, "returns_a_new_version", "never get the same version twice")]
    [InlineData(CountsVersions, "does_not_repeat", "even after a data loss")]
    [InlineData(ReadsOnePage, "reads_200_keys", "every requested record that exists")]
    [InlineData(ReadsAllRecords, "reads_200_keys", "unrequested")]
    [InlineData(ReturnsLocalTimeAsUtc, "returns_the_current_time", "time zone")]
    public async Task A_defective_adapter_fails_with_a_message_that_names_the_rule(
        AdapterDefect defect, string test, string message)
    {
        var method = Assert.Single(DirectTests(test));

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => RunAsync(method, defect));

        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
    }

    private static IEnumerable<MethodInfo> DirectTests(string prefix) => typeof(RecordStoreConformance).GetMethods()
        .Where(method => method.Name.StartsWith($"Adapter_{prefix}", StringComparison.Ordinal));

    private static async Task RunAsync(MethodInfo test, AdapterDefect defect)
    {
        await using var suite = new Suite(defect);
        await (Task)test.Invoke(suite, null)!;
    }

    /// <summary>It is private, so xUnit does not run it as a test class.</summary>
    private sealed class Suite(AdapterDefect defect) : RecordStoreConformance
    {
        private readonly Dictionary<string, StoredRecord> _records = [];

        protected override Func<Task>? Wipe => () =>
        {
            _records.Clear();
            return Task.CompletedTask;
        };

        protected override Task<IRecordStore> CreateRecordStoreAsync() =>
            Task.FromResult<IRecordStore>(new DefectiveRecordStore(_records, defect));
    }
}
