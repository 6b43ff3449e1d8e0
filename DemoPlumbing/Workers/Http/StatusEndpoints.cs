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

    public static void MapStatusEndpoints(this WebApplication app)
    {
        var candidates = app.Services.GetRequiredService<Elections>().Candidates;
        var candidate = candidates[0];
        var options = app.Services.GetRequiredService<IOptionsMonitor<ElectionOptions>>().Get(candidate.Election);
        app.UseHostNames("NODE_HOSTS", request => IsExempt(request, options.Address()));

        // The order gives precedence to a home page in Program.cs.
        app.MapGet("/", () => LeaderText.Format(candidate.Snapshot())).WithOrder(1);
        app.MapGet("/election", () => candidates.Select(each => ElectionResponse.From(each.Snapshot(), each.Standby)));
        app.MapGet("/leader", () => candidate.IsLeader
            ? Results.Text("leader\n")
            : Results.Text("not the leader\n", statusCode: StatusCodes.Status503ServiceUnavailable));
        app.MapGet("/jobs", (IServiceProvider services, CancellationToken token) =>
            JobsAsync(candidate, services, token));
    }

    /// <summary>Probes and load balancers use any host name, so only the paths with details need a known one.</summary>
    private static bool IsExempt(HttpRequest request, string? address)
    {
        var host = request.Host.Host;
        if (address is not null && host.Equals(new Uri(address).Host, StringComparison.OrdinalIgnoreCase))
            return true;

        // The page is open to anyone if no setting names the host, so a proxy must not reach it by another name.
        if (request.Path.StartsWithSegments("/page"))
            return false;

        // Another site cannot register a name without a dot, such as that of a container.
        var isOwnName = (host.Length > 0 && !host.Contains('.', StringComparison.Ordinal)) ||
            host.Equals(Environment.MachineName, StringComparison.OrdinalIgnoreCase);
        return isOwnName || !(request.Path.StartsWithSegments("/election") || request.Path.StartsWithSegments("/jobs"));
    }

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
