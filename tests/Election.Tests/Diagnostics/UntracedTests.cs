using System.Diagnostics;

namespace AspireElection.Tests.Diagnostics;

public sealed class UntracedTests
{
    [Fact]
    public void Spans_in_the_scope_are_not_recorded_by_a_listener_that_samples_everything()
    {
        using var source = new ActivitySource($"driver-{Guid.NewGuid():N}");
        List<string> recorded = [];
        using var listener = Spans.Listen(
            span => recorded.AddRange(span.Recorded || span.IsAllDataRequested ? [span.DisplayName] : []), source.Name);

        using (Untraced.Start("request"))
        using (source.StartActivity("poll"))
            source.StartActivity("connect")!.Dispose();
        source.StartActivity("query")!.Dispose();

        Assert.Equal(["query"], recorded);
    }
}
