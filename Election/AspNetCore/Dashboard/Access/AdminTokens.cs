namespace AspireElection.Dashboard.Access;

/// <summary>
/// The two admin tokens that enable failover tests. This class is not a C# record, because a record's <c>ToString</c>
/// would print them.
/// </summary>
internal sealed class AdminTokens(string? page, string? workers)
{
    /// <summary>The token in the admin link. If null, failover tests are disabled.</summary>
    public string? Page => page;

    /// <summary>The admin token of the workers. If null, the election page cannot authenticate to them.</summary>
    public string? Workers => workers;

    /// <summary>The token in the link of a page that other machines can reach, which only admits a reader.</summary>
    public string? Reader { get; init; }

    /// <summary>Called when the admin link with <see cref="Page"/> is redeemed.</summary>
    public Action? OnPageTokenUsed { get; init; }

    /// <summary>The names of the environment variables whose admin token is not set.</summary>
    public IReadOnlyList<string> Missing =>
        [
            .. new[]
            {
                page is null ? PageSettings.PageToken : null,
                workers is null ? PageSettings.WorkersToken : null,
            }
                .OfType<string>(),
        ];
}
