namespace AspireElection.Jobs;

/// <summary>How the last attempts of a job or service have ended.</summary>
internal sealed record Outcomes
{
    public static Outcomes None { get; } = new();

    /// <summary>Whether the last attempt has failed, and no other is executing.</summary>
    public bool IsDown { get; init; }

    /// <summary>The error of the last failed attempt, also while the next one executes. Null after a success.</summary>
    public string? Error { get; init; }

    /// <summary>The failed attempts of a job since its last success.</summary>
    public int Failures { get; init; }

    /// <summary>Whether the job's policy allows no further attempt after those failures.</summary>
    public bool IsExhausted { get; init; }

    /// <summary>The number of nodes in a row that have failed while running a job.</summary>
    public int Crashes { get; init; }

    /// <summary>Whether a configured grace period says for how long a job's failures are tolerated.</summary>
    public bool AreTolerated { get; init; }

    /// <summary>The durations of a service's latest instances that each failed soon after their start.</summary>
    public IReadOnlyList<TimeSpan> EarlyFailures { get; init; } = [];

    /// <summary>For how long the current instance of a service has lasted.</summary>
    public TimeSpan Uptime { get; init; }

    /// <summary>
    /// The result of <see cref="WorkHealth.KeepsFailing"/> as the leader has stored it, for a reader that lacks the
    /// job's policy. Null if the other members are complete.
    /// </summary>
    public bool? StoredVerdict { get; init; }
}
