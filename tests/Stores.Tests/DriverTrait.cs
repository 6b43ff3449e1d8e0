namespace AspireElection.Tests;

/// <summary>The trait that omits a test or a row of a theory from a run on the minimum drivers.</summary>
internal static class DriverTrait
{
    public const string Name = "Drivers";

    /// <summary>The test needs EF Core's PostgreSQL provider, or a feature of a later driver.</summary>
    public const string Current = "current";
}
