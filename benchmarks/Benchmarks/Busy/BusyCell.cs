using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Busy;

/// <summary>One cell of the table of busy jobs. The figure names are also keys in <c>committed.json</c>.</summary>
/// <param name="Subject">The library and the store that run the job.</param>
/// <param name="Body">How the job fills the thread pool.</param>
internal sealed record BusyCell(BusySubject Subject, BusyBody Body)
{
    public string Name => Names.Of(Subject.Store, Subject.Library, $"busy job, {TitleOf(Body)}");

    public string StartsFigure => $"{Name}, starts";

    public string FinishesFigure => $"{Name}, finished attempts";

    public static string TitleOf(BusyBody body) => body switch
    {
        BusyBody.ParallelLoop => "`Parallel.ForEach`",
        BusyBody.TaskPerItem => "one task per item",
        BusyBody.CpuBound => "CPU-bound",
        _ => throw new ArgumentOutOfRangeException(nameof(body)),
    };
}
