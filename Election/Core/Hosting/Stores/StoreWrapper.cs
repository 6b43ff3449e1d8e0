namespace AspireElection.Hosting;

/// <summary>
/// A decorator that a host places between a candidate and its store, so that it can temporarily disconnect them.
/// </summary>
internal sealed record StoreWrapper(Func<IElectionStore, IElectionStore> Wrap);
