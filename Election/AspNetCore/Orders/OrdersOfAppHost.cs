using System.Globalization;
using System.Text.Json;
using AspireElection.Hosting;
using AspireElection.Timing;

namespace AspireElection.AspNetCore.Orders;

/// <summary>
/// Serves the endpoints through which an AppHost queries a replica for the leader and makes it resign or pause its
/// renewals. They exist only if <see cref="TokenVariable"/> is set, and every request must prove that it has the token.
/// </summary>
internal sealed class OrdersOfAppHost(string token, IServiceProvider services) : IStartupFilter
{
    public const string TokenVariable = "ELECTION_ADMIN_TOKEN";
    public const string Root = "/_election";

    private const int LongestPause = 300;

    private readonly GivenNumbers _numbers = new(BootClock.Instance);

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Map(Root, branch => branch.Run(AnswerAsync));
        next(app);
    };

    private Task AnswerAsync(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-store";
        if (HttpMethods.IsGet(http.Request.Method) && !DrillProof.MayRead(http.Request.Headers[DrillProof.ReadHeader], token))
            return EndAsync(http, StatusCodes.Status401Unauthorized, "wrong token");
        var elections = services.GetRequiredService<Elections>();
        var path = http.Request.Path.Value!.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (path.Length == 0)
            return http.Response.WriteAsJsonAsync(elections.Candidates.Select(c => Describe(c.Snapshot())), JsonSerializerOptions.Web);
        if (path.Length != 2 || elections.Find(path[0]) is not { } candidate)
            return EndAsync(http, StatusCodes.Status404NotFound, "no such election or order");
        if (path[1] == "number" && HttpMethods.IsGet(http.Request.Method))
            return http.Response.WriteAsync(_numbers.Next());
        if (!HttpMethods.IsPost(http.Request.Method) || !ShownProof.IsRight(http.Request, token, _numbers, candidate.Id))
            return EndAsync(http, StatusCodes.Status401Unauthorized, "wrong token");
        if (!candidate.IsLeader)
            return EndAsync(http, StatusCodes.Status409Conflict, "not the leader");
        return ObeyAsync(http, candidate, path[1]);
    }

    private Task ObeyAsync(HttpContext http, Candidate candidate, string order)
    {
        if (order == "resign")
        {
            // Respond without waiting, because resigning takes as long as the jobs take to drain.
            _ = candidate.ResignAsync();
            return EndAsync(http, StatusCodes.Status202Accepted, "resigning");
        }

        if (order != "pause" || !int.TryParse($"{http.Request.Query["for"]}".TrimEnd('s'), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            || seconds is < 1 or > LongestPause)
            return EndAsync(http, StatusCodes.Status400BadRequest, $"allowed: resign, or pause?for=1s to {LongestPause}s");
        services.GetRequiredKeyedService<Drill>(candidate.Election).Pause(TimeSpan.FromSeconds(seconds));
        return EndAsync(http, StatusCodes.Status202Accepted, "no renewals for a while");
    }

    private static object Describe(ElectionSnapshot seen) => new
    {
        seen.Election,
        seen.Id.NodeId,
        seen.Id.InstanceId,
        Leader = seen.Leader is { } leader ? new { leader.NodeId, leader.Address, leader.Term } : null,
        Members = seen.Members.Select(m => new { m.Id.NodeId, m.Id.InstanceId, m.Address, Role = m.Role.ToString().ToLowerInvariant(), m.Term, m.LastHeartbeat }),
    };

    private static Task EndAsync(HttpContext http, int status, string line)
    {
        http.Response.StatusCode = status;
        return http.Response.WriteAsync($"{line}\n");
    }
}
