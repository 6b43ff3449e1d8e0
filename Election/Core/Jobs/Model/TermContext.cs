using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>One term of the election or of a partition, as its jobs and services see it.</summary>
internal sealed record TermContext(WorkContext Context, Leadership Leadership, PartitionContext? Partition = null)
{
    public ElectionContext Election => Context.Election;

    /// <summary>The code for which this term's lease is kept. A migration has a separate lease.</summary>
    public RunningCode Code { get => field ?? Election.Code; init; }

    /// <summary>A timestamp of <see cref="Clock"/>.</summary>
    public long StartedAt { get; } = Context.Clock.GetTimestamp();

    public LedgerDetails Details { get; } = new();

    public TimeProvider Clock => Context.Clock;

    public ILogger Logger => Election.Logger;

    /// <inheritdoc cref="Leadership.Stopping"/>
    public CancellationToken Stopping => Leadership.Stopping;

    /// <summary>True from the moment that the work must stop, which can be before its token is canceled.</summary>
    public bool IsEnding => Leadership.StopReason is not null || !Leadership.IsTrusted;

    /// <summary>Shares the commands that are already applied with the node, and returns the latest ones.</summary>
    /// <param name="work">The job or service.</param>
    /// <param name="applied">The commands that this or an earlier term has applied.</param>
    /// <param name="existed">False at the start of the first term that records the work.</param>
    public Commands ExchangeCommands(WorkDefinition work, JobControlRecord applied, bool existed = true)
    {
        Context.Commands.Remember(work, applied, isLeader: Partition is null);
        return CommandsFor(work, existed);
    }

    /// <summary>Returns the latest commands, with what the plan has about the partition's key.</summary>
    public Commands CommandsFor(WorkDefinition work, bool existed = true) =>
        Context.Commands.For(work, Partition?.Key, existed) with { Listing = Partition?.FindListing?.Invoke() };
}
