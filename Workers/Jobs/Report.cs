using AspireElection.Jobs;

namespace AspireElection.Workers.Jobs;

/// <summary>A cron job. Its log line appears once per occurrence, regardless of the number of replicas.</summary>
internal sealed partial class Report
{
    public static Task WriteAsync(JobContext context, CancellationToken stopping)
    {
        stopping.ThrowIfCancellationRequested();
        var logger = context.Services.GetRequiredService<ILogger<Report>>();
        var members = context.Services.GetRequiredService<ILeaderElection>().LiveMembers;
        var replicas = members.Where(member => member.Role != Role.Observer).DistinctBy(m => m.Id.NodeId).Count();
        LogReport(logger, replicas, context.Term.Token);
        return Task.CompletedTask;
    }

    [LoggerMessage(102, LogLevel.Information, "Report: {Replicas} replicas are running in term {Term}")]
    private static partial void LogReport(ILogger logger, int replicas, long term);
}
