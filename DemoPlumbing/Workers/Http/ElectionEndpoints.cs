using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Workers.Settings;
using Microsoft.AspNetCore.Http.HttpResults;

namespace AspireElection.Workers.Http;

/// <summary>
/// The worker's status endpoints. All except <c>/jobs</c> respond from memory and never wait for the store.
/// </summary>
internal static class ElectionEndpoints
{
    private static readonly TimeSpan JobsTimeout = TimeSpan.FromSeconds(2);

    public static void MapElection(this WebApplication app)
    {
        // The order gives precedence to a home page in Program.cs.
        app.MapGet("/", (WorkerSettings settings, Elections elections) =>
            LeaderText.Format(elections.Find(settings.LockName)!.Snapshot())).WithOrder(1);
        app.MapGet("/election", (Elections elections) =>
            elections.Candidates.Select(c => ElectionResponse.From(c.Snapshot(), c.Standby)).ToArray());
        app.MapGet("/leader", (WorkerSettings settings, Elections elections) =>
            elections.Find(settings.LockName)!.IsLeader
                ? Results.Text("leader\n")
                : Results.Text("not the leader\n", statusCode: StatusCodes.Status503ServiceUnavailable));
        app.MapGet("/jobs", JobsAsync);
    }

    /// <summary>
    /// Returns the persisted state of each job, or an initial state if it has none. Every node returns the same result.
    /// </summary>
    private static async Task<Results<Ok<JobResponse[]>, ContentHttpResult>> JobsAsync(
        WorkerSettings settings, Elections elections, IServiceProvider services, CancellationToken cancellationToken)
    {
        var candidate = elections.Find(settings.LockName)!;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(JobsTimeout);
        try
        {
            // WaitAsync enforces the timeout even if the store ignores its cancellation token.
            var states = await candidate.GetJobsAsync(timeout.Token).WaitAsync(timeout.Token);
            // The response lists only this build's jobs, in the order of their registration.
            var jobs = services.GetKeyedServices<ILeaderJob>(settings.LockName)
                .Join(states, job => job.Name, state => state.Job, (_, state) => state);
            return TypedResults.Ok(jobs.Select(JobResponse.From).ToArray());
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The exception's message has the store's address, and anyone can read this response.
            var reason = exception is OperationCanceledException
                ? $"no response within {JobsTimeout.TotalSeconds:0} s"
                : exception.GetType().Name;
            return TypedResults.Text(
                $"The {candidate.Store.Kind} store cannot be read: {reason}\n",
                statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }
}
