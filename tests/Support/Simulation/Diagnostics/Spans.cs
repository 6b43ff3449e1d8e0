using System.Diagnostics;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Listens to the spans of this process, including those of other tests that run concurrently.</summary>
internal static class Spans
{
    public static ActivityListener Listen(Action<Activity> onStopped, params string[] sources)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => sources.Contains(source.Name),
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = onStopped,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
