using System.Security.Cryptography;
using System.Text;
using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// A secondary election in the same store. Its lease lets a node that does not lead write to a ledger, without fencing
/// the leader out of the main one.
/// </summary>
internal static class SideElection
{
    /// <summary>The suffixes of the side elections' names.</summary>
    public const string Migrations = ".migrations", JobCommands = ".job-commands";

    private const int MaxNameLength = 128;
    private const int HashBytes = 8;

    private static readonly TimeSpan LeaderlessReadTimeout = TimeSpan.FromMilliseconds(500);

    public static string[] AllOf(string election) => [NameOf(election, Migrations), NameOf(election, JobCommands)];

    /// <summary>
    /// Derives the name of a side election. A hash is added if the name would be too long or is already used by the
    /// application.
    /// </summary>
    public static string NameOf(string election, string suffix, Func<string, bool>? isTaken = null)
    {
        if (election.Length + suffix.Length <= MaxNameLength && isTaken?.Invoke(election + suffix) != true)
            return election + suffix;
        var ending =
            $"-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(election)), 0, HashBytes)}{suffix}";
        return election[..Math.Min(election.Length, MaxNameLength - ending.Length)] + ending;
    }

    /// <summary>
    /// Reads the ledger of a side election, or returns null if a quorum store cannot. A quorum may be unable to read a
    /// ledger until its election has a leader, which a side election usually lacks.
    /// </summary>
    public static async Task<IReadOnlyDictionary<string, string>?> TryReadAsync(
        ILedger ledger, string sideElection, string prefix, CancellationToken cancellationToken)
    {
        if (!StoreCapabilities.Of(ledger).LedgerReadsNeedLeader)
            return await ledger.ReadAsync(sideElection, prefix, cancellationToken);
        using var timeout = new CancellationTokenSource(LeaderlessReadTimeout, BootClock.Instance);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            return await ledger.ReadAsync(sideElection, prefix, linked.Token);
        }
        catch (Exception exception)
            when (exception is StoreUnavailableException or OperationCanceledException &&
                !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
