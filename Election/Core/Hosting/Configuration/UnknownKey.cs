namespace AspireElection.Hosting;

/// <summary>A configuration key that has no effect. Its value is never shown, because it may be a secret.</summary>
/// <param name="Key">The full configuration key.</param>
/// <param name="Advice">What was probably meant, in full sentences.</param>
internal sealed record UnknownKey(string Key, string Advice);
