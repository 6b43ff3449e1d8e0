namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// The work of this process's only job. It is static, because Quartz and Hangfire persist only a type or method name.
/// </summary>
internal static class ContenderJob
{
    /// <summary>The job's body. By default, it reports the leadership and waits until it is canceled.</summary>
    public static Func<CancellationToken, Task> Body { get; set; } = LeadAsync;

    private static async Task LeadAsync(CancellationToken stopping)
    {
        ContenderEvents.ReportLeading();
        await Task.Delay(Timeout.Infinite, stopping);
    }
}
