using AspireElection.Hosting;

namespace AspireElection.Tests.StoredData;

/// <summary>One kind of stored data: how an application stores it, and what a later build must find.</summary>
/// <remarks>
/// Fixtures list their parts by name and are never recorded again. To store something else, add a part.
/// </remarks>
internal abstract class FixturePart
{
    /// <summary>Whether a leader has had the part's work at <see cref="FixtureRecorder.DowntimeStart"/>.</summary>
    public virtual bool FollowsDowntime => false;

    /// <summary>Registers the part's work, on both the nodes that record a fixture and those that open it.</summary>
    public virtual void Add(FixtureNode node, ElectionBuilder election)
    {
    }

    /// <summary>Returns when the leader before the downtime may stop. See <see cref="FollowsDowntime"/>.</summary>
    public virtual Task RecordBeforeDowntimeAsync(FixtureNode leader) => Task.CompletedTask;

    /// <summary>Returns when the leader has stored the part's data.</summary>
    public virtual Task RecordAsync(FixtureNode leader) => Task.CompletedTask;

    /// <summary>Stores commands after the leader has stopped, so that they are pending in the fixture.</summary>
    public virtual Task RecordPendingAsync(FixtureNode standby) => Task.CompletedTask;

    /// <summary>Checks what a node reads before the current build has had a leader.</summary>
    public virtual Task CheckStoredAsync(FixtureNode standby, FixtureHeader recorded) => Task.CompletedTask;

    /// <summary>Lists the runs that the first leader owes. Any other run repeats work.</summary>
    public virtual IEnumerable<string> GetPendingRuns(FixtureHeader recorded) => [];

    /// <summary>Checks that the first leader continues from the stored data.</summary>
    public virtual Task CheckLeaderAsync(FixtureNode leader, FixtureHeader recorded) => Task.CompletedTask;

    /// <summary>Checks that the stored data does not block new commands. These may start further runs.</summary>
    public virtual Task CheckNewCommandsAsync(FixtureNode leader) => Task.CompletedTask;
}
