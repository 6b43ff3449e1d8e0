namespace AspireElection.Hosting;

/// <summary>The key of a service that only this library uses.</summary>
/// <param name="Identity">Equal for the elections that share the service.</param>
internal sealed record PrivateServiceKey(object Identity);
