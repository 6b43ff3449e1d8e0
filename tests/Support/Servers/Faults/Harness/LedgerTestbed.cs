using AspireElection.FaultNodes.Registers;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A testbed whose leaders write their fencing tokens to the election's ledger: to a log, or to a single value if the
/// server keeps every version.
/// </summary>
internal abstract class LedgerTestbed : Testbed
{
    private IElectionStore? _reader;

    public override async Task StartAsync() => _reader = await OpenStoreAsync();

    public override async Task<IReadOnlyList<long>> ReadRegisterAsync()
    {
        if (Server is null)
            return
            [
                .. (await _reader!.ReadLogAsync(Election, LedgerRegister.Log, CancellationToken.None))
                    .Select(long.Parse),
            ];
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        return [.. (await _reader!.ReadAsync(Election, ValueRegister.Key, limit.Token)).Values.Select(long.Parse)];
    }

    public override bool IsUnavailable(Exception exception) =>
        exception is StoreUnavailableException or OperationCanceledException or ObjectDisposedException or IOException
            or UnauthorizedAccessException;

    public override ValueTask DisposeAsync() => _reader?.DisposeAsync() ?? default;
}
