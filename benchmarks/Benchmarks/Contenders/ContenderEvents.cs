using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// Writes a contender's events to standard output with timestamps. They are nanoseconds on a clock that all processes
/// on the host share, so a busy reader or a slow pipe does not distort a duration.
/// </summary>
internal static class ContenderEvents
{
    public const string Leads = "leads";
    public const string Resigning = "resigning";

    private static readonly TaskCompletionSource s_allHaveLed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private static int s_leadershipCount;

    /// <summary>The number of contenders in this process.</summary>
    public static int ContenderCount { get; set; }

    /// <summary>Completes when every contender in this process has become leader.</summary>
    public static Task AllHaveLed => s_allHaveLed.Task;

    public static long Now => BootClock.Instance.GetTimestamp();

    /// <summary>
    /// Records that a contender became leader. The last contender in this process to do so prints one event for all of
    /// them.
    /// </summary>
    public static void ReportLeading()
    {
        var timestamp = Now;
        if (Interlocked.Increment(ref s_leadershipCount) % ContenderCount != 0)
            return;
        Write(Leads, timestamp);
        s_allHaveLed.TrySetResult();
    }

    /// <summary>
    /// Takes the timestamp before resigning, but prints it only after the synchronous part of the call, so that
    /// printing does not delay the request.
    /// </summary>
    public static async Task ResignAsync(Func<Task> resign)
    {
        var timestamp = Now;
        var resigned = resign();
        Write(Resigning, timestamp);
        await resigned;
    }

    private static void Write(string eventName, long timestamp) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{eventName} {timestamp}"));
}
