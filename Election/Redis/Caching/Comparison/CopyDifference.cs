namespace AspireElection.Caching;

/// <summary>How the parsed copy of a value differs from the loaded one.</summary>
/// <param name="Text">The difference and its remedy, in full sentences and without any data.</param>
/// <param name="OnlyRepeatsInstance">Whether the copy has all the data, but one instance has become several.</param>
internal sealed record CopyDifference(string Text, bool OnlyRepeatsInstance = false);
