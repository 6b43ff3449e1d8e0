using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

/// <summary>
/// Pins format version 1. Databases hold these texts, and older nodes read what newer ones write, so they must never be
/// edited.
/// </summary>
public sealed class RecordFormatTests
{
    private const string HeldLease = """
        {"format":1,"sequence":7,"writeId":"00000000000000aa","content":{"term":{"token":1767225600000002,
        "firstToken":1767225600000000,"nodeId":"a","incarnation":"1","address":"http://a:8080/",
        "since":"2026-01-01T00:00:00+00:00","leaseMilliseconds":10000,"stamp":"00000000000000bb","released":false,
        "successor":null},"queue":[{"nodeId":"b","incarnation":"2","priority":5}]}}
        """;

    private const string ReleasedLease = """
        {"format":1,"sequence":8,"writeId":"00000000000000aa","content":{"term":{"token":2,"firstToken":1,"nodeId":"a",
        "incarnation":"1","address":null,"since":"2026-01-01T00:00:00+00:00","leaseMilliseconds":312.5,
        "stamp":"00000000000000bb","released":true,"successor":{"nodeId":"b","incarnation":"2","priority":-5}},
        "queue":[{"nodeId":"b","incarnation":"2","priority":-5}]}}
        """;

    private const string LeaseWithoutTerm = """
        {"format":1,"sequence":1,"writeId":"00000000000000aa","content":{"term":null,"queue":[]}}
        """;

    private const string Members = """
        {"format":1,"sequence":3,"writeId":"00000000000000aa","content":{"members":[{"nodeId":"a","incarnation":"1",
        "role":"Leader","priority":5,"address":"http://a:8080/","term":2,"joined":"2026-01-01T00:00:00+00:00",
        "lastHeartbeat":"2026-01-01T00:00:10.5+00:00"}]}}
        """;

    private const string Ledger = """
        {"format":1,"sequence":2,"writeId":"00000000000000aa","content":{"token":2,"nodeId":"a","incarnation":"1",
        "values":{"Jobs/Import":"caf\u00E9"},"logs":{"History":["first","second"]}}}
        """;

    [Theory]
    [InlineData(HeldLease)]
    [InlineData(ReleasedLease)]
    [InlineData(LeaseWithoutTerm)]
    public void A_lease_record_is_written_as_it_was_read(string text) => RoundTrip<LeaseContent>(text);

    [Fact]
    public void A_lease_record_has_its_term_and_queue()
    {
        var lease = RoundTrip<LeaseContent>(HeldLease);
        Assert.True(lease.IsHeldUnder(new Term("shop", new("a", "1"), 1767225600000002)));
        Assert.Equal(TimeSpan.FromSeconds(10), lease.Term!.LeaseDuration);
        Assert.Equal([new QueuedCandidate("b", "2", 5)], lease.Queue);
    }

    [Theory]
    [InlineData("Leader", Role.Leader)]
    [InlineData("Follower", Role.Follower)]
    [InlineData("Candidate", Role.Candidate)]
    [InlineData("Observer", Role.Observer)]
    [InlineData("Stopped", Role.Stopped)]
    public void A_members_record_names_each_role(string name, Role role) => Assert.Equal(
        role, RoundTrip<MembersContent>(Members.Replace("Leader", name, StringComparison.Ordinal)).Members[0].Role);

    [Fact]
    public void A_ledger_record_keeps_the_case_of_keys_and_escapes_to_ASCII()
    {
        var ledger = RoundTrip<LedgerContent>(Ledger);
        Assert.Equal("café", ledger.Values["Jobs/Import"]);
        Assert.Equal(["first", "second"], ledger.Logs["History"]);
    }

    [Fact]
    public void A_separate_entry_has_its_term_and_a_compressed_value() => Assert.Equal(
        new EntryContent(2, "a", "1", """{"job":"import"}"""),
        RecordFormat.Parse<EntryContent>("""
            {"format":1,"sequence":2,"writeId":"00000000000000aa","content":{"token":2,"nodeId":"a","incarnation":"1",
            "value":"iweAeyJqb2IiOiJpbXBvcnQifQM="}}
            """)?.Content);

    [Fact]
    public void A_property_that_a_later_release_adds_is_ignored() =>
        Assert.NotNull(RecordFormat.Parse<LeaseContent>(HeldLease.Insert(1, "\"added\":[1],")));

    /// <summary>Every poll of such a record would look like a data loss, and no node would ever acquire it.</summary>
    [Fact]
    public void A_lease_whose_token_is_below_its_first_token_is_damaged() => Assert.Null(
        RecordFormat.Parse<LeaseContent>(HeldLease.Replace("1767225600000002", "5", StringComparison.Ordinal)));

    private static T RoundTrip<T>(string wrapped)
        where T : class, IRecordContent<T>
    {
        var text = wrapped.ReplaceLineEndings(string.Empty);
        var envelope = RecordFormat.Parse<T>(text);
        Assert.NotNull(envelope);
        Assert.Equal(text, RecordFormat.Serialize(envelope));
        return envelope.Content;
    }
}
