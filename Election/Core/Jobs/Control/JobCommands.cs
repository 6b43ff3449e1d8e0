using System.Globalization;
using System.Text.Json;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The latest commands for each job, as stored in the ledger of a side election.</summary>
/// <remarks>
/// Pauses and run requests have separate keys, so that no write depends on an earlier read. A run request is the
/// fencing token under which it was written, and is therefore unique.
/// </remarks>
internal sealed class JobCommands(IReadOnlyDictionary<string, string> entries)
{
    private const string PartitionedPrefix = "partitioned/";
    private const string ServiceKind = "service";

    public static JobCommands None { get; } = new(new Dictionary<string, string>());

    public static string ElectionOf(string election) => SideElection.NameOf(election, SideElection.JobCommands);

    /// <inheritdoc cref="SideElection.TryReadAsync"/>
    public static async Task<JobCommands?> TryReadAsync(
        ILedger ledger, string election, CancellationToken cancellationToken) =>
        await SideElection.TryReadAsync(ledger, ElectionOf(election), string.Empty, cancellationToken) is { } entries
            ? new JobCommands(entries)
            : null;

    /// <summary>Returns no commands if they are unreadable. The main ledger has those that a leader applied.</summary>
    public static async Task<JobCommands> ReadOrNoneAsync(
        ILedger ledger, string election, CancellationToken cancellationToken)
    {
        try
        {
            return await TryReadAsync(ledger, election, cancellationToken) ?? None;
        }
        catch (StoreUnavailableException)
        {
            return None;
        }
    }

    public static ValueTask WritePauseAsync(
        ILedger ledger, Term term, string job, PauseCommand command, CancellationToken cancellationToken) =>
        ledger.WriteAsync(
            term,
            PauseKey(job),
            JsonSerializer.Serialize(command, JobControlJson.Default.PauseCommand),
            cancellationToken);

    public static ValueTask WriteRunRequestAsync(
        ILedger ledger, Term term, string job, CancellationToken cancellationToken) =>
        ledger.WriteAsync(term, RunKey(job), term.Token.ToString(CultureInfo.InvariantCulture), cancellationToken);

    /// <summary>Returns the last pause or resume command for a job, or null if there was none.</summary>
    public PauseCommand? PauseOf(string job) =>
        entries.TryGetValue(PauseKey(job), out var json)
            ? UntrustedJson.Parse(json, JobControlJson.Default.PauseCommand)
            : null;

    /// <summary>Keeps a job's earlier pause or resume command if the store has lost it.</summary>
    public JobCommands KeepingPauseOf(string job, JobCommands earlier) =>
        PauseOf(job) is null && earlier.Entries.TryGetValue(PauseKey(job), out var json)
            ? new(new Dictionary<string, string>(entries) { [PauseKey(job)] = json })
            : this;

    /// <summary>Returns the last run request for a job, or null if there was none.</summary>
    public long? RunRequestOf(string job) =>
        long.TryParse(entries.GetValueOrDefault(RunKey(job)), CultureInfo.InvariantCulture, out var id) ? id : null;

    /// <summary>The partitioned services and jobs that any build has run, in ordinal order.</summary>
    public IEnumerable<string> Partitioned => entries.Keys
        .Where(key => key.StartsWith(PartitionedPrefix, StringComparison.Ordinal))
        .Select(key => key[PartitionedPrefix.Length..])
        .Where(ElectionOptionsValidator.IsName)
        .Order(StringComparer.Ordinal);

    /// <summary>Returns true for a partitioned service, false for a partitioned job, and otherwise null.</summary>
    public bool? IsPartitionedService(string name) =>
        entries.TryGetValue(PartitionedPrefix + name, out var kind) ? kind == ServiceKind : null;

    public static ValueTask WritePartitionedAsync(
        ILedger ledger, Term term, string name, bool isService, CancellationToken cancellationToken) =>
        ledger.WriteAsync(term, PartitionedPrefix + name, isService ? ServiceKind : "job", cancellationToken);

    private IReadOnlyDictionary<string, string> Entries => entries;

    private static string PauseKey(string job) => $"pause/{job}";

    private static string RunKey(string job) => $"run/{job}";
}

/// <param name="IsPaused">True for a pause, false for a resume.</param>
/// <param name="At">When the command was given, by the wall clock of the node that stored it.</param>
internal sealed record PauseCommand(bool IsPaused, DateTimeOffset At);
