namespace AspireElection.Stores;

/// <summary>
/// The service key of the client for a connection string. Service keys are printed with their descriptors, so it hides
/// the value, which may contain a password.
/// </summary>
internal sealed record ConnectionStringKey(string Value)
{
    public override string ToString() => "connection string";
}
