using AspireElection.AspNetCore.Admin;

namespace AspireElection.Hosting;

/// <summary>Extension methods that let an admin inject faults into the replicas that run on one machine.</summary>
public static class FailoverTestExtensions
{
    private const int MinTokenLength = 16;

    /// <summary>
    /// Enables the failover tests of an election, which kill a node, pause its renewals, disconnect it from the store,
    /// or make it resign. An election page with a policy then offers them for the nodes that have a loopback address
    /// and call <see cref="MapFailoverTests"/>.
    /// </summary>
    /// <remarks>
    /// Anyone who has the token can kill the process, so do not set it in production. The host fails to start with an
    /// <see cref="Microsoft.Extensions.Options.OptionsValidationException"/> if the token is invalid.
    /// </remarks>
    /// <param name="election">The election to test.</param>
    /// <param name="token">
    /// The secret that the nodes and the election page share: at least 16 printable ASCII characters, without leading
    /// or trailing spaces. If it is null or empty, this method does nothing.
    /// </param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="election"/> is null.</exception>
    public static ElectionBuilder AddFailoverTests(this ElectionBuilder election, string? token)
    {
        ArgumentNullException.ThrowIfNull(election);
        if (string.IsNullOrEmpty(token))
            return election;

        var name = election.Election;
        if (FindProblem(token) is { } problem)
        {
            var message = $"Election '{name}': the token of {nameof(AddFailoverTests)} {problem}";
            election.Services.AddOptions<ElectionOptions>(name).Validate(static _ => false, message);
        }

        election.Services.AddKeyedSingleton(name, new AdminAuthenticator(token));
        FaultInjectingStore.AddTo(election.Services, name);
        return election;
    }

    /// <summary>
    /// Maps the routes under <c>/election/{name}</c> by which this node accepts failover tests and job commands. A
    /// command must be signed by the election page, or carry the token of <see cref="AddFailoverTests"/> as a bearer
    /// token. If no election has a token, nothing is mapped.
    /// </summary>
    /// <remarks>
    /// The token replaces the application's authorization. A route that the application also maps, as
    /// <c>MapElectionAdmin("/election", …)</c> does, takes precedence.
    /// </remarks>
    /// <param name="app">The application. The election page does not find the routes in a group with a prefix.</param>
    /// <returns>
    /// The route group, whose parameter <c>name</c> is the election. A route that is added to it requires the token,
    /// and responds with 404 for an election that has none.
    /// </returns>
    /// <exception cref="ArgumentNullException"><paramref name="app"/> is null.</exception>
    public static RouteGroupBuilder MapFailoverTests(this IEndpointRouteBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        return FailoverTestEndpoints.Map(app);
    }

    /// <summary>The token must survive an HTTP header, and the result must not reveal it.</summary>
    private static string? FindProblem(string token)
    {
        if (token.Length < MinTokenLength)
            return $"has {token.Length} characters; allowed: at least {MinTokenLength}";
        if (token.Any(c => c is < ' ' or > '~'))
            return "contains a character that is not printable ASCII; allowed: letters, digits, punctuation and spaces";

        return token == token.Trim() ? null : "has leading or trailing whitespace; remove it";
    }
}
