using System.Diagnostics;

namespace AspireElection;

/// <summary>A scope in which the spans of drivers and HTTP clients are not exported.</summary>
/// <remarks>
/// A parent that is not sampled is enough for the default sampler. The one that Aspire's AppHost configures samples
/// every span, so a span that starts in this scope is also marked as not recorded.
/// </remarks>
internal sealed class Untraced : Activity
{
    static Untraced() => CurrentChanged += static (_, change) => Suppress(change.Current);

    private Untraced(string name)
        : base(name)
    {
    }

    /// <summary>Leaves the current trace. Disposing the result does not restore it.</summary>
    public static Activity Start(string name)
    {
        Current = null;
        return new Untraced(name).SetIdFormat(ActivityIdFormat.W3C).Start();
    }

    private static void Suppress(Activity? span)
    {
        var root = span;
        while (root?.Parent is { } parent)
            root = parent;
        if (root is Untraced)
            (span!.IsAllDataRequested, span.ActivityTraceFlags) = (false, ActivityTraceFlags.None);
    }
}
