namespace AspireElection.Fencing;

/// <summary>Created by <see cref="JoiningContexts"/>, which finds it by name.</summary>
internal sealed class ContextObserver : IContextObserver
{
    public void Start() => GuardedTransactions.ObserveAll();
}
