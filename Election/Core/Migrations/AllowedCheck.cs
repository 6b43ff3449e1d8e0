namespace AspireElection.Migrations;

/// <summary>A check that an <see cref="AllowMarker"/> names, and the 1-based line of that marker.</summary>
internal readonly record struct AllowedCheck(string Name, int Line);
