namespace AspireElection;

/// <summary>What a candidate is for. Only the application's candidates appear in telemetry.</summary>
internal enum CandidatePurpose
{
    Application,
    WarmUp,
    Migrations,

    /// <summary>A partition or its planning election. The candidate does not join the member list.</summary>
    Partition,
}
