using System.Diagnostics;
using AspireElection.Telemetry;

namespace AspireElection.Tests.Diagnostics;

public sealed class UntracedTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_log_line_has_the_trace_of_the_application_but_not_that_of_the_scope(bool hasScopeEnded)
    {
        List<Activity?> spans = [];
        using var log = new CapturingLogger(onLog: _ => spans.Add(Activity.Current));
        var logger = NonThrowingLogger.Wrap(log);
        using var request = new Activity("request").Start();
        ElectionLog.ClockJumped(logger, 1);

        using var scope = Untraced.Start("wait");
        if (hasScopeEnded)
            await Task.Run(scope.Stop);
        ElectionLog.ClockJumped(logger, 1);

        Assert.Equal([request, null], spans);
        Assert.Same(scope, Activity.Current);
    }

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
