namespace AspireElection.FaultNodes.Registers;

/// <summary>
/// A fenced test resource that is one value in the election's ledger, for stores that retain every version of a value.
/// </summary>
internal sealed class ValueRegister(ILedger ledger) : IRegister
{
    public const string CommandName = "value";

    public const string Key = "register";

    public Task WriteAsync(Term term, CancellationToken cancellationToken) =>
        ledger.WriteAsync(term, Key, $"{term.Token}", cancellationToken).AsTask();
}
