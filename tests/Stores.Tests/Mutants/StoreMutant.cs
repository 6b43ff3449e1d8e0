namespace AspireElection.Tests.Mutants;

/// <summary>A mutant of a store, and the tests of which at least one must detect it by failing.</summary>
internal sealed record StoreMutant(Mutant Mutant, params DetectingTest[] Tests);

/// <summary>
/// A test method that is expected to detect a mutant. A theory runs with <paramref name="Data"/> if it is set, and
/// otherwise with all of its rows.
/// </summary>
internal sealed record DetectingTest(Type Class, string Method, object?[]? Data = null);
