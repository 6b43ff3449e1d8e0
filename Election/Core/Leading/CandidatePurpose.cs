namespace AspireElection;

/// <summary>What a candidate is for. Only the application's candidates appear in telemetry.</summary>
internal enum CandidatePurpose
{
    Application,
    WarmUp,
    Migrations,
}
