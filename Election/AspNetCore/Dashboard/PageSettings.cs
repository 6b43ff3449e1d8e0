using AspireElection.AspNetCore.Admin;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Nodes;
using AspireElection.Hosting;

namespace AspireElection.Dashboard;

/// <summary>What the election page shows, and which commands it offers.</summary>
/// <param name="candidates">This host's candidates, in display order. There is at least one.</param>
/// <param name="policy">The authorization policy of the commands, or null.</param>
/// <param name="host">The services of the hosting application.</param>
internal sealed class PageSettings(IReadOnlyList<Candidate> candidates, string? policy, IServiceProvider host)
{
    /// <summary>The election names, in display order.</summary>
    public IReadOnlyList<string> Elections { get; } = [.. candidates.Select(candidate => candidate.Election)];

    /// <summary>The authorization policy that a user must satisfy to give commands, or null for none.</summary>
    public string? Policy => policy;

    public bool HasCommands => policy is not null;

    /// <summary>Whether the page injects faults into any election.</summary>
    public bool HasFailoverTests => Elections.Any(election => TokenOf(election) is not null);

    /// <summary>Builds the links to traces and logs in the Aspire dashboard.</summary>
    public AspireLink Aspire { get; } = AspireLink.From(host.GetService<IConfiguration>());

    /// <summary>Returns this host's candidate in an election, which may be an observer.</summary>
    public Candidate CandidateOf(string election) => candidates.First(candidate => candidate.Election == election);

    public bool IsObserverOf(string election) => CandidateOf(election).Context.Node.IsObserver;

    /// <summary>Bypasses injected faults, so that the page can show a test that disconnects its own node.</summary>
    public IElectionStore StoreOf(string election)
    {
        var store = CandidateOf(election).Store;
        return store is FaultInjectingStore injecting ? injecting.Inner : store;
    }

    public string StoreKindOf(string election) => CandidateOf(election).Store.Kind;

    /// <summary>Returns the token of an election's failover tests, or null if the page calls no node.</summary>
    public string? TokenOf(string election) => HasCommands ? AdminAuthenticator.Find(host, election)?.Token : null;

    /// <summary>Returns what an admin can do to a node. Without a token, the page controls only its own node.</summary>
    public IReadOnlyList<CommandKind> NodeCommandsOf(string election)
    {
        if (TokenOf(election) is not null)
            return [.. CommandKind.Faults, CommandKind.RunAll];

        return IsObserverOf(election) ? [] : [CommandKind.Resign];
    }
}
