using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>What all jobs and services under one lease need.</summary>
/// <param name="Election">The context of the election or partition that holds the lease.</param>
/// <param name="Main">The context of the main election, whose telemetry all partitions share.</param>
/// <param name="Clock">The clock by which work is due. A test may control it, unlike the election's clock.</param>
/// <param name="Commands">The node's commands.</param>
internal sealed record WorkContext(
    ElectionContext Election, ElectionContext Main, TimeProvider Clock, CommandFeed Commands)
{
    public ILedger Ledger { get; init; } = Election.Store;

    public JobAdmission Admission { get; init; } = new(Commands);

    /// <summary>Called from any thread. Must not block.</summary>
    public Action<EndedRun>? OnRunEnded { get; init; }
}

/// <summary>One term of the election or of a partition, as its jobs and services see it.</summary>
internal sealed record WorkTerm(WorkContext Context, Leadership Leadership, PartitionContext? Partition = null)
{
    public ElectionContext Election => Context.Election;

    /// <summary>A timestamp of <see cref="Clock"/>.</summary>
    public long StartedAt { get; } = Context.Clock.GetTimestamp();

    public TimeProvider Clock => Context.Clock;

    public ILogger Logger => Election.Logger;

    /// <summary>Canceled when the work must stop.</summary>
    public CancellationToken Stopping => Leadership.Resigning;

    /// <summary>True from the moment that the work must stop, which can be before its token is canceled.</summary>
    public bool IsEnding => Leadership.StopReason is not null || !Leadership.IsTrusted;

    /// <summary>Shares the commands that are already applied with the node, and returns the latest ones.</summary>
    /// <param name="work">The job or service.</param>
    /// <param name="applied">The commands that this or an earlier term has applied.</param>
    /// <param name="existed">False at the start of the first term that records the work.</param>
    public Commands ExchangeCommands(WorkDefinition work, JobControlRecord applied, bool existed = true)
    {
        Context.Commands.Remember(work, applied, isLeader: Partition is null);
        return Context.Commands.For(work, Partition?.Key, existed);
    }
}
