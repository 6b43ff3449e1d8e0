using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>Reports a dependency that lives longer than its registration suggests.</summary>
internal static partial class DependencyLog
{
    [LoggerMessage(
        139,
        LogLevel.Warning,
        "Election '{Election}': the job class {JobClass} is created once, so all its runs share one instance of the " +
        "transient {Dependency}. For an instance per run, register that service as scoped, or resolve it from " +
        "JobContext.Services")]
    public static partial void JobHoldsTransient(ILogger logger, string election, Type jobClass, Type dependency);
}
