namespace AspireElection.FaultNodes.Registers;

/// <summary>A fenced test resource that appends each write to a log in the election's ledger.</summary>
internal sealed class LedgerRegister(ILedger ledger) : IRegister
{
    public const string Log = "register";

    private const int MaxEntries = 500;

    public Task WriteAsync(Term term, CancellationToken cancellationToken) =>
        ledger.AppendAsync(term, Log, $"{term.Token}", MaxEntries, cancellationToken).AsTask();
}
