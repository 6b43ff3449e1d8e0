using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>The latest commands for each job, as stored in the ledger of a side election.</summary>
internal sealed class JobCommands(IReadOnlyDictionary<string, string> entries)
{
    /// <summary>Larger sequence numbers and IDs are damaged. They would overflow, and block later commands.</summary>
    public const long MaxOrder = long.MaxValue / 2;

    private const string PartitionedPrefix = "partitioned/";
    private const string ResignationKey = "resignation";
    private const string ServiceKind = "service";

    public static JobCommands None { get; } = new(new Dictionary<string, string>());

    /// <summary>Whether a stored sequence number or ID is missing, or older than the latest one.</summary>
    public static bool IsBehind(long? stored, long latest) => stored is null || stored < latest;

    public static long? ParseId(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var id) && id < MaxOrder ? id : null;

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

    public static (string Key, string Value) ToEntry(string job, PauseCommand command) =>
        ($"pause/{job}", JsonSerializer.Serialize(command, JobControlJson.Default.PauseCommand));

    public static (string Key, string Value) ToEntry(string job, RunRequest request) =>
        ($"request/{job}", JsonSerializer.Serialize(request, JobControlJson.Default.RunRequest));

    public static (string Key, string Value) ToEntry(string job, CancelCommand command) =>
        ($"cancel/{job}", JsonSerializer.Serialize(command, JobControlJson.Default.CancelCommand));

    public static (string Key, string Value) ToEntry(string job, CommandSummary summary) =>
        ($"last/{job}", JsonSerializer.Serialize(summary, JobControlJson.Default.CommandSummary));

    public static (string Key, string Value) ToKeyRequestsEntry(string job, RequestQueue requests) =>
        ($"key-requests/{job}", JsonSerializer.Serialize(requests, JobControlJson.Default.RequestQueue));

    public static (string Key, string Value) ToRetriesEntry(string job, RequestQueue retries) =>
        ($"retries/{job}", JsonSerializer.Serialize(retries.Pack(), JobControlJson.Default.RequestQueue));

    public static (string Key, string Value) ToBackfillsEntry(string job, RequestQueue backfills) =>
        ($"backfills/{job}", JsonSerializer.Serialize(backfills.Pack(), JobControlJson.Default.RequestQueue));

    public static (string Key, string Value) ToDismissalsEntry(string job, RequestQueue dismissals) =>
        ($"dismissals/{job}", JsonSerializer.Serialize(dismissals.Pack(), JobControlJson.Default.RequestQueue));

    public static (string Key, string Value) ToDisablingEntry(string job, PauseCommand change) =>
        ($"disabled/{job}", JsonSerializer.Serialize(change, JobControlJson.Default.PauseCommand));

    public static (string Key, string Value) ToPartitionedEntry(string name, bool isService) =>
        (PartitionedPrefix + name, isService ? ServiceKind : "job");

    public static (string Key, string Value) ToPredecessorEntry(string service, string predecessor) =>
        ($"predecessor/{service}", predecessor);

    public static (string Key, string Value) ToResignationEntry(long term) =>
        (ResignationKey, term.ToString(CultureInfo.InvariantCulture));

    /// <summary>The last term that the application or an operator has resigned, or 0.</summary>
    public long ResignedTerm => ParseId(Find(ResignationKey)) ?? 0;

    /// <summary>Returns the last pause or resume command for a job, or null if there was none.</summary>
    public PauseCommand? PauseOf(string job) => Read($"pause/{job}", json => json.PauseCommand);

    /// <inheritdoc cref="Commands.Disabling"/>
    public PauseCommand? DisablingOf(string job) => Read($"disabled/{job}", json => json.PauseCommand);

    public string? Find(string key) => entries.GetValueOrDefault(key);

    /// <summary>Returns the last run request for a job, or null if there was none.</summary>
    public RunRequest? RunRequestOf(string job)
    {
        var request = Read($"request/{job}", json => json.RunRequest);
        if (request?.Id is not (> 0 and < MaxOrder))
            request = null;

        // This key is never written, but a store may still have a waiting request of which it holds only the ID.
        if (ParseId(Find($"run/{job}")) is { } id && IsBehind(request?.Id, id))
            return new(id, RunRequest.UnknownKeys);

        return request;
    }

    public CancelCommand? CancelOf(string job) =>
        Read($"cancel/{job}", json => json.CancelCommand) is { Id: < MaxOrder, Runs: not null } command
            ? command with { By = UntrustedText.Line(command.By) }
            : null;

    /// <summary>Returns the last command that an operator has given for a job, or null.</summary>
    public CommandSummary? LastOf(string job) =>
        Read($"last/{job}", json => json.CommandSummary) is { Verb: not null, Runs: not null } summary &&
        JobState.NullIfImplausible(summary.At) is not null
            ? summary
            : null;

    public RequestQueue KeyRequestsOf(string job) => ReadQueue($"key-requests/{job}");

    public RequestQueue RetriesOf(string job) => ReadOccurrences($"retries/{job}", areBackfills: false);

    public RequestQueue BackfillsOf(string job) => ReadOccurrences($"backfills/{job}", areBackfills: true);

    public RequestQueue DismissalsOf(string job) => ReadOccurrences($"dismissals/{job}", areBackfills: false);

    /// <summary>Returns a function from a partition's key, or null for the leader, to the commands for it.</summary>
    public Func<string?, Commands> For(string job)
    {
        var request = RunRequestOf(job);
        var keyRequests = KeyRequestsOf(job);
        var shared = new Commands
        {
            Pause = PauseOf(job),
            Disabling = DisablingOf(job),
            Request = request?.Id ?? 0,
            Cancel = CancelOf(job),
            Retries = RetriesOf(job),
            Backfills = BackfillsOf(job),
            Dismissals = DismissalsOf(job),
        };
        return key => shared with
        {
            RequestApplies = request?.AppliesTo(key, existed: true) == true,
            KeyRequest = keyRequests.Find(key),
            Key = key,
        };
    }

    /// <summary>The partitioned services and jobs that any build has run, in ordinal order.</summary>
    public IEnumerable<string> Partitioned => entries.Keys
        .Where(key => key.StartsWith(PartitionedPrefix, StringComparison.Ordinal))
        .Select(key => key[PartitionedPrefix.Length..])
        .Where(ElectionOptionsValidator.IsName)
        .Order(StringComparer.Ordinal);

    /// <summary>Returns true for a partitioned service, false for a partitioned job, and otherwise null.</summary>
    public bool? IsPartitionedService(string name) =>
        entries.TryGetValue(PartitionedPrefix + name, out var kind) ? kind == ServiceKind : null;

    /// <summary>Returns the service for whose checkpoints a new partitioned service was held back, or null.</summary>
    public string? PredecessorOf(string service) =>
        Find($"predecessor/{service}") is { } name && UntrustedText.IsName(name) ? name : null;

    private RequestQueue ReadOccurrences(string key, bool areBackfills)
    {
        var stored = ReadQueue(key);
        if (stored.Requests.Count == 0)
            return stored;

        var valid = stored.Unpack().Requests.Where(request => request.At is not null).OrderBy(request => request.Id);
        return stored with { Requests = [.. valid.Select(request => request with { IsBackfill = areBackfills })] };
    }

    /// <summary>Returns an empty queue if the stored one is missing or damaged, and omits damaged requests.</summary>
    private RequestQueue ReadQueue(string key)
    {
        var stored = Read(key, json => json.RequestQueue);
        if (stored is not { Id: < MaxOrder, Requests: not null })
            return RequestQueue.None;

        var valid = stored.Requests.Where(request => request?.Id <= stored.Id);
        return new(stored.Id, [.. valid.Take(RequestQueue.MaxCount)]);
    }

    /// <summary>Creating a JSON contract is expensive, and most jobs never receive a command.</summary>
    private T? Read<T>(string key, Func<JobControlJson, JsonTypeInfo<T>> contract)
        where T : class => Find(key) is { } json ? UntrustedJson.Parse(json, contract(JobControlJson.Default)) : null;
}
