namespace AspireElection.Resources;

/// <summary>A replica's state in one election, and how the Aspire dashboard displays it.</summary>
/// <param name="Election">The election.</param>
/// <param name="Role">The role that the replica has reported.</param>
/// <param name="Term">The latest term that the replica has observed.</param>
/// <param name="Url">The URL whose text shows the role in the resource list, or null to show no role there.</param>
internal sealed record ReplicaStatus(DisplayedElection Election, string Role, string Term, string? Url)
{
    /// <summary>
    /// Sorts a role after the project's endpoints, because the Aspire dashboard shows only one URL, and distinguishes
    /// it from the URLs that the application has added.
    /// </summary>
    private const int RoleSortOrder = -7919;

    /// <summary>What the resource list shows besides the role, or null.</summary>
    public string? Detail { get; init; }

    /// <summary>The jobs and their states, or null. The Aspire CLI lists replicas, but not the rows of jobs.</summary>
    public string? Jobs { get; init; }

    private string Text => Detail is null ? Role : $"{Role}, {Detail}";

    public static ReplicaStatus None(DisplayedElection election) => new(election, "none", "0", null);

    /// <summary>
    /// Creates the status from a replica's report. A URL's text is the only free-form text in Aspire's resource list,
    /// so a replica without the page gets a <c>tcp</c> URL, which is displayed as plain text instead of a link.
    /// </summary>
    public static ReplicaStatus From(DisplayedElection election, ReplicaReport report) =>
        new(election, report.Role, $"{report.Term}", report.Page?.AbsoluteUri ?? $"tcp://{report.Connection.Peer}")
        {
            Detail = report switch
            {
                { Work.AreMigrationsFailing: true } => "migration failing",
                // A replica does not campaign while it waits.
                { Role: "observer", Work: { IsObserver: false, PendingMigrations: not null } } =>
                    "waiting for migrations",
                _ => null,
            },
        };

    /// <summary>Returns the snapshot with the given statuses in place of the previous ones.</summary>
    public static CustomResourceSnapshot Apply(CustomResourceSnapshot replica, IReadOnlyList<ReplicaStatus> statuses)
    {
        var properties = statuses.SelectMany(s => s.Properties()).ToList();
        return replica with
        {
            Properties = [.. replica.Properties.Where(p => properties.All(own => own.Name != p.Name)), .. properties],
            Urls =
            [
                .. replica.Urls.Where(u => u.Name is not null || u.DisplayProperties.SortOrder != RoleSortOrder),
                .. statuses.Where(s => s.Url is not null).Select(s => s.Link()),
            ],
        };
    }

    private ResourcePropertySnapshot[] Properties() =>
    [
        Prominent(Election.RoleProperty, "Role", Role),
        Prominent(Election.TermProperty, "Term", Term),
        Prominent(Election.JobsProperty, "Jobs", Jobs ?? ""),
    ];

    /// <summary>The Aspire dashboard hides a property unless it is highlighted, and among the first ten.</summary>
    private ResourcePropertySnapshot Prominent(string name, string label, string value) =>
        new(name, value) { DisplayName = Election.Label(label), IsHighlighted = true, SortOrder = 0 };

    private UrlSnapshot Link() => new(Name: null, Url!, IsInternal: false)
    {
        DisplayProperties = new(Election.IsOnly ? Text : $"{Election.Name}: {Text}", RoleSortOrder),
    };
}
