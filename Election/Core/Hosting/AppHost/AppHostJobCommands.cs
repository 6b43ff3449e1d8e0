using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;
using static AspireElection.Hosting.AppHostProtocol;

namespace AspireElection.Hosting;

/// <summary>Stores the job commands of the Aspire dashboard.</summary>
internal static class AppHostJobCommands
{
    private const string User = "the Aspire AppHost";

    /// <summary>The AppHost closes the connection after ten seconds without a response.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(8);

    public static async Task<string[]> ExecuteAsync(
        ElectionContext context, JobOperator jobOperator, string command, string job)
    {
        using var limit = new CancellationTokenSource(TimeLimit, context.Clock);
        try
        {
            var response = await StoreAsync(jobOperator, command, job, limit.Token).AbandonOn(limit.Token);
            if (response is [Ok, ..])
                ControlLog.CommandAccepted(context.Logger, context.Election, $"{command} {job}", User);
            return response;
        }
        catch (Exception exception) when (exception is StoreUnavailableException or OperationCanceledException)
        {
            return [Error, $"may not have stored the command: {context.Health.Describe(exception)}"];
        }
        catch (Exception exception) when (exception is ArgumentException or InvalidOperationException)
        {
            return [Error, $"refused the command: {JobReports.Line(exception.Message)}"];
        }
    }

    private static async Task<string[]> StoreAsync(
        JobOperator work, string command, string job, CancellationToken limit)
    {
        switch (command)
        {
            case Run:
                var request = await work.RunAsync(job, time: null, limit);
                var runs = request?.Keys switch
                {
                    null => 1,
                    RunRequest.AllKeys => work.Jobs.FindOwn(job)?.Count ?? 0,
                    var keys => RunRequest.CountOf(keys),
                };
                return [Ok, $"has requested a run of {job}", $"{request?.Id ?? 0}", $"{runs}"];
            case Cancel:
                return await work.CancelAsync(job, User, limit)
                    ? [Ok, $"is canceling {job}"]
                    : [Error, $"found that {job} is not running or waiting for a retry"];
            default:
                await work.SetPausedAsync(job, command == Pause, User, limit);
                return [Ok, $"has {command}d {job}"];
        }
    }
}
