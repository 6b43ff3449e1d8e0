using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.Migrations;

/// <summary>The side election whose lease a process holds while it migrates.</summary>
/// <param name="name">The name of the migration election.</param>
/// <param name="node">The candidate in the main election.</param>
/// <param name="options">The options of the candidate in the main election.</param>
internal sealed class MigrationElection(string name, CandidateCore node, ElectionOptions options)
{
    public string Name => name;

    /// <inheritdoc cref="SideElection.NameOf"/>
    public static string NameOf(string election, Func<string, bool>? isTaken = null) =>
        SideElection.NameOf(election, SideElection.Migrations, isTaken);

    /// <summary>
    /// Creates a candidate for one migration attempt, without the application's callbacks, work or priority.
    /// </summary>
    public CandidateCore CreateCandidate()
    {
        var context = node.Context;
        var migrationOptions = SideCandidateOptions.Of(node);
        (migrationOptions.InstanceId, migrationOptions.NodeTimeout) = (options.InstanceId, options.NodeTimeout);
        var candidate = new CandidateCore(
            name,
            context.Store,
            migrationOptions,
            new WarningsOnlyLogger(context.Logger),
            context.Runtime,
            CandidatePurpose.Migrations);
        candidate.Context.OnCampaignEnded = context.OnCampaignEnded;
        candidate.Context.Backup = context.Backup;
        candidate.Context.Host = context.Host;
        return candidate;
    }
}
