using AspireElection.AspNetCore;
using AspireElection.Dashboard.Drills;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Dashboard;

/// <summary>What the page shows, to whom, and whom it may ask.</summary>
internal sealed class PageSettings
{
    /// <summary>The settings of which the page speaks.</summary>
    public const string PageToken = "DASHBOARD_ADMIN_TOKEN", WorkersToken = "ELECTION_ADMIN_TOKEN", WorkerHosts = "DASHBOARD_WORKER_HOSTS", PageHosts = "DASHBOARD_HOSTS";

    /// <summary>Names of elections, in the order in which they are shown; at least one.</summary>
    public required IReadOnlyList<string> Elections { get; init; }

    /// <summary>The kind of store of an election.</summary>
    public required Func<string, string> KindOf { get; init; }

    /// <summary>Where an election lives, for people.</summary>
    public required Func<string, string> PlaceOf { get; init; }

    /// <summary>This host's own node in an election; null where the page belongs to none.</summary>
    public Func<string, Candidate>? OwnNode { get; init; }

    /// <summary>Who passes it may order something of <see cref="OwnNode"/>.</summary>
    public string? Policy { get; init; }

    /// <summary>Whether somebody may order something here.</summary>
    public bool HasDrills => OwnNode is null ? !IsPublic : Policy is not null;

    /// <summary>What may be ordered.</summary>
    public IReadOnlyList<DrillKind> Drills => OwnNode is null ? DrillKind.All : [DrillKind.Resign];

    /// <summary>Whether others than the users of this machine may reach the page: then it has no drills of its own, and asks nobody whom it is not told to.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Which nodes may be asked; those of this machine as well, unless the page is public.</summary>
    public HostList Asked { get; init; } = HostList.None;

    /// <summary>What opens the drills, as far as it was given.</summary>
    public AdminTokens Admin { get; init; } = new(null, null);

    /// <summary>Links to traces and logs, where they are known.</summary>
    public AspireLink Aspire { get; init; } = new(null);

    /// <summary>The command that starts a first node in an election; null where the page knows none.</summary>
    public Func<string, string?> HowToStart { get; init; } = static _ => null;
}
