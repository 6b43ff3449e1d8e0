namespace AspireElection.Stores;

/// <summary>
/// A base class for a store that forwards each call to another store, for example to connect lazily or to inject faults
/// in a test. Override <see cref="StoreBehind.OpenAsync"/> to supply the other store.
/// </summary>
/// <param name="kind">The <see cref="ILeaseStore.Kind"/> of the other store.</param>
public abstract class DelegatingStore(string kind) : StoreBehind(kind);
