using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Options;

namespace AspireElection.DemoPlumbing;

/// <summary>
/// The worker's status endpoints. All except <c>/jobs</c> respond from memory and never wait for the store.
/// </summary>
internal static class StatusEndpoints
{
    private static readonly TimeSpan JobsTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Probes and load balancers use any host name, so only these paths require a known one.</summary>
    private static readonly PathString[] DetailedPaths = ["/election", "/jobs", "/page"];

    public static void MapStatusEndpoints(this WebApplication app)
    {
        var candidates = app.Services.GetRequiredService<Elections>().Candidates;
        var candidate = candidates[0];
        var options = app.Services.GetRequiredService<IOptionsMonitor<ElectionOptions>>().Get(candidate.Election);
        app.UseHostNames("NODE_HOSTS", request =>
            !DetailedPaths.Any(request.Path.StartsWithSegments) || IsOwnName(request.Host.Host, options.Address()));

        // The order gives precedence to a home page in Program.cs.
        app.MapGet("/", () => LeaderText.Format(candidate.Snapshot())).WithOrder(1);
        app.MapGet("/election", () => candidates.Select(each => ElectionResponse.From(each.Snapshot(), each.Standby)));
        app.MapGet("/leader", () => candidate.IsLeader
            ? Results.Text("leader\n")
            : Results.Text("not the leader\n", statusCode: StatusCodes.Status503ServiceUnavailable));
        app.MapGet("/jobs", (IServiceProvider services, CancellationToken token) =>
            JobsAsync(candidate, services, token));
    }

    /// <summary>Another site cannot register a name without a dot, such as a container's <c>worker-1</c>.</summary>
    private static bool IsOwnName(string host, string? address) =>
        (host.Length > 0 && !host.Contains('.', StringComparison.Ordinal)) ||
        host.Equals(Environment.MachineName, StringComparison.OrdinalIgnoreCase) ||
        (address is not null && host.Equals(new Uri(address).Host, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Returns the persisted state of each job, or an initial state if it has none. Every node returns the same result.
    /// </summary>
    private static async Task<Results<Ok<JobResponse[]>, ContentHttpResult>> JobsAsync(
        Candidate candidate, IServiceProvider services, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(JobsTimeout);
        try
        {
            // WaitAsync enforces the timeout even if the store ignores its cancellation token.
            var states = await candidate.GetJobsAsync(timeout.Token).WaitAsync(timeout.Token);
            // The response lists only this build's jobs, in the order of their registration.
            var jobs = services.GetKeyedServices<ILeaderJob>(candidate.Election)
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
