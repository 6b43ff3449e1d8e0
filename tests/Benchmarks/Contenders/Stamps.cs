using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// Writes a contender's events to standard output with timestamps. They are nanoseconds on a clock that all processes
/// on the host share, so a busy reader or a slow pipe does not distort a duration.
/// </summary>
internal static class Stamps
{
    public const string Leads = "leads";
    public const string Resigning = "resigning";

    private static readonly TaskCompletionSource s_ledAll = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private static int s_led;

    /// <summary>The number of contenders in this process.</summary>
    public static int Contenders { get; set; }

    /// <summary>Completes when every contender in this process has become leader.</summary>
    public static Task HasLedAll => s_ledAll.Task;

    public static long Now => BootClock.Instance.GetTimestamp();

    /// <summary>
    /// Records that a contender became leader. The last contender to do so writes the event for all of them.
    /// </summary>
    public static void SayLeads()
    {
        var at = Now;
        if (Interlocked.Increment(ref s_led) % Contenders != 0)
            return;
        Say(Leads, at);
        s_ledAll.TrySetResult();
    }

    /// <summary>
    /// Takes the timestamp before resigning, but prints it only after the synchronous part of the call, so that
    /// printing does not delay the request.
    /// </summary>
    public static async Task ResignAsync(Func<Task> resign)
    {
        var at = Now;
        var resigned = resign();
        Say(Resigning, at);
        await resigned;
    }

    private static void Say(string word, long at) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{word} {at}"));
}
