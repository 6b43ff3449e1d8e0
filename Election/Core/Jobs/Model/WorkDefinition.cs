using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Jobs;

/// <summary>A job or hosted service of this build. All terms and partitions of a node share it.</summary>
internal abstract class WorkDefinition(string name)
{
    /// <summary>For this long, a rollout is the likely reason why nodes define their work differently.</summary>
    public static readonly TimeSpan RolloutTime = TimeSpan.FromMinutes(15);

    public string Name => name;

    /// <summary>The schedule that is in effect, or null for a service.</summary>
    public virtual JobSchedule? Schedule => null;

    public bool IsService => Schedule is null;

    /// <summary>Whether even requested runs are too frequent to log, as a cache is refreshed after each edit.</summary>
    public virtual bool IsRoutine => false;

    public string ScheduleText => Schedule?.ToString() ?? JobState.ServiceSchedule;

    public JobState InitialState => new() { Job = name, Schedule = ScheduleText };

    public abstract JobRetry Policy { get; }

    /// <summary>The work's configuration. After a change, call <see cref="CommandFeed.NotifyChanged"/>.</summary>
    public virtual JobOverride Override { get; set; } = JobOverride.None;

    /// <summary>Creates the scope of each run. Null if the work needs none, or does not belong to a host.</summary>
    public IServiceScopeFactory? Scopes { get; init; }
}
