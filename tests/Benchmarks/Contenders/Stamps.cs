using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// What a contender says of itself on standard output, with the time at which it was so: nanoseconds of a clock that all
/// processes of the host share, so that neither a busy reader nor a slow pipe falsifies a duration.
/// </summary>
internal static class Stamps
{
    public const string Leads = "leads";
    public const string Resigning = "resigning";

    private static readonly TaskCompletionSource s_ledAll = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private static int s_led;

    /// <summary>How many contenders the process has.</summary>
    public static int Contenders { get; set; }

    /// <summary>Ends when all of them have led.</summary>
    public static Task HasLedAll => s_ledAll.Task;

    public static long Now => BootClock.Instance.GetTimestamp();

    /// <summary>A contender leads. The last one says it for all.</summary>
    public static void SayLeads()
    {
        var at = Now;
        if (Interlocked.Increment(ref s_led) % Contenders != 0)
            return;
        Say(Leads, at);
        s_ledAll.TrySetResult();
    }

    /// <summary>Stamps the instant before the call and prints when the call has sent what it sends at once: printing takes time too.</summary>
    public static async Task ResignAsync(Func<Task> resign)
    {
        var at = Now;
        var resigned = resign();
        Say(Resigning, at);
        await resigned;
    }

    private static void Say(string word, long at) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{word} {at}"));
}
