using AspireElection.Stores;

namespace AspireElection.Tests.Stores;

/// <summary>
/// Tests that untrusted text is escaped, so that it cannot inject lines or terminal control sequences.
/// </summary>
public sealed class ForeignTextTests
{
    [Theory]
    [InlineData("node-1", "node-1")]
    [InlineData("Übersicht 🎉", "Übersicht 🎉")]
    [InlineData("a\r\nb\u001b[31m", @"a\u000d\u000ab\u001b[31m")]
    [InlineData("\u202egnp.exe\u2066", @"\u202egnp.exe\u2066")]
    [InlineData("12345678901234567890ü", "1234567890123456789…")]
    public void Untrusted_text_is_escaped_and_truncated_to_a_single_line(string text, string expected)
    {
        Assert.Equal(expected, UntrustedText.Line(text, maxLength: 20 + (text.Length < 21 ? 100 : 0)));
        Assert.Equal(expected, UntrustedText.Line(expected));
    }

    [Fact]
    public void Control_characters_in_a_leaders_node_id_and_address_are_escaped()
    {
        var leader = new Leader("evil\n2026 🎉 [n1] BECAME LEADER", "", "http://a\u001b", 1, default);
        Assert.Equal(@"evil\u000a2026 🎉 [n1] BECAME LEADER", leader.NodeId);
        Assert.Equal(@"http://a\u001b", leader.Address);
    }
}
