using AspireElection.AspNetCore;
using AspireElection.DemoPlumbing.Stores;

namespace AspireElection.Workers.Settings;

/// <summary>
/// The validated settings of a worker. This is not a record, whose <c>ToString</c> would print the admin token.
/// </summary>
internal sealed class WorkerSettings
{
    public required StoreChoice Store { get; init; }

    /// <summary>The election name from a flag, a variable or a settings file, or null.</summary>
    public string? GivenLockName { get; init; }

    /// <summary>The name of the election. The entry file has the last word.</summary>
    public required string LockName { get; set; }

    /// <summary>Sets the election options for which a flag or its variable was given.</summary>
    public required Action<ElectionOptions> ApplyTo { get; init; }

    /// <summary>The election options that are known before the host is built, without those from code.</summary>
    public required ElectionOptions Election { get; init; }

    /// <summary>
    /// The lease duration setting as the user spelled it, for the error message if a server rejects it.
    /// </summary>
    public required string LeaseDurationDescription { get; init; }

    public required bool StatusLine { get; init; }

    /// <summary>Whether to use colors: the output is a terminal and NO_COLOR is not set.</summary>
    public required bool UseColors { get; init; }

    /// <summary>The URLs to listen on, separated by <c>;</c>. Port 0 selects a free port.</summary>
    public required string Urls { get; set; }

    /// <summary>The setting that determined <see cref="Urls"/>, for the error message if binding fails.</summary>
    public required string UrlsSource { get; init; }

    /// <summary>The address to advertise to other nodes, if one is configured.</summary>
    public AnnouncedAddress? Address { get; init; }

    /// <summary>The host names that requests may use in addition to those that are always allowed.</summary>
    public HostList Hosts { get; init; } = HostList.None;

    /// <summary>The quorum settings, or null if another store is selected.</summary>
    public QuorumSettings? Quorum { get; init; }

    /// <summary>
    /// Whether this process has no node ID, and must therefore take the ID of a quorum peer on this machine that no
    /// other process runs as.
    /// </summary>
    public bool ClaimsPeer { get; init; }

    /// <summary>Whether the listen URLs were configured explicitly.</summary>
    public bool HasExplicitUrls { get; init; }

    /// <summary>The connection string of the SQLite database that holds the products, or null.</summary>
    public string? Sqlite { get; init; }

    public bool HasDatabase => Store.Addresses.Postgres is not null || Sqlite is not null;

    /// <summary>The token that authorizes failover tests, or null if they are disabled.</summary>
    public string? AdminToken { get; init; }
}
