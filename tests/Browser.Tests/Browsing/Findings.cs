namespace AspireElection.Tests.Browsing;

internal static class Findings
{
    /// <summary>Fails with the complete list of findings, which xUnit's own message would truncate.</summary>
    public static void AssertNone(string what, IReadOnlyCollection<string> found) =>
        Assert.True(found.Count == 0, $"{what}:\n{string.Join('\n', found)}");
}
