using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>
/// The rules of one call of <c>CommitOnceAsync</c>, with any driver. The owner of the transaction passes it to
/// <see cref="FenceSequence"/>, calls <see cref="RunAsync"/> if it <see cref="IsNew"/>, and may repeat both.
/// </summary>
internal sealed class OnceCommit
{
    private readonly JobContext _context;
    private readonly CommitKey _key;
    private readonly string _name;
    private readonly TimeSpan _retention;
    private readonly List<string> _commitIds = [];
    private bool _ownsRecord;

    private OnceCommit(JobContext context, CommitOnceOptions options)
    {
        _context = context;
        _key = CommitKey.Of(context, options);
        _name = options.Name;
        _retention = options.Retention;
    }

    /// <summary>Whether the latest transaction has inserted the record, so that the work is still to do.</summary>
    public bool IsNew { get; private set; }

    private string Subject =>
        $"Job '{_context.Name}'" +
        (_context.Partition is { } partition ? $", partition '{UntrustedText.Line(partition.Key)}'" : "") +
        $": the transaction '{UntrustedText.Line(_name)}' for '{UntrustedText.Line(_key.Occurrence)}'";

    /// <summary>Reserves the transaction's name, runs it, and returns whether this call has committed.</summary>
    public static async Task<bool> ExecuteAsync(
        JobContext context, CommitOnceOptions options, Func<OnceCommit, Task> transact)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(options);
        if (options.Validate().FirstOrDefault() is { } problem)
            throw new ArgumentException(problem, nameof(options));

        context.State.ThrowIfCanceled();
        var commit = new OnceCommit(context, options);
        if (!context.State.UsedRecords.TryAdd(commit._key.RecordId, true))
        {
            throw new InvalidOperationException(
                $"{commit.Subject} was already used in this attempt, so this one would be skipped. Give each " +
                $"transaction of a run a different {nameof(CommitOnceOptions)}.{nameof(options.Name)}. In a unit " +
                $"test, create a {nameof(JobContext)} for each attempt.");
        }

        try
        {
            await transact(commit);
            // EF Core's in-memory provider has no table, and always calls the function.
            return commit._commitIds.Count == 0 || commit._ownsRecord;
        }
        catch
        {
            // The job may repeat a transaction that has failed, as after a deadlock.
            context.State.UsedRecords.TryRemove(commit._key.RecordId, out _);
            throw;
        }
    }

    /// <summary>Returns the record for a new transaction.</summary>
    public CommitRecord NextRecord()
    {
        _commitIds.Add(Guid.NewGuid().ToString("N"));
        string[] texts = [_context.Term.Election, _context.Name, _context.Partition?.Key ?? "", _name];
        return new(_key, _commitIds[^1], texts, _retention);
    }

    /// <summary>Receives what the transaction of the latest record has found.</summary>
    /// <exception cref="InvalidOperationException">An earlier record may have been pruned.</exception>
    public void OnRecorded(StoredCommit stored)
    {
        // An earlier ID of this call shows that only the response to its commit was lost.
        _ownsRecord = _commitIds.Contains(stored.CommitId);
        IsNew = stored.CommitId == _commitIds[^1];
        if (!IsNew || _key.Ticks == Dialect.NoTicks || _key.Ticks > stored.PrunedTicks)
            return;

        throw new InvalidOperationException(
            $"{Subject} is refused, because it may have committed before: the records in {stored.Table} were pruned " +
            $"up to {new DateTime(stored.PrunedTicks):u}. Check the data, and do any missing work outside the job. " +
            $"To keep records longer, raise {nameof(CommitOnceOptions)}.{nameof(CommitOnceOptions.Retention)}.");
    }

    /// <summary>Returns whether an earlier transaction of this call has committed. It needs no fence.</summary>
    public async Task<bool> HasCommittedAsync(FenceTable fence, CancellationToken cancellationToken)
    {
        var commitId = await new CommitTable(fence).FindCommitIdAsync(_key, cancellationToken);
        _ownsRecord = commitId is not null && _commitIds.Contains(commitId);
        return _ownsRecord;
    }

    /// <summary>Calls the application's function, and throws if the transaction must not commit.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> operation, CancellationToken cancellationToken)
    {
        await NestedTask.AwaitAsync(operation(cancellationToken));
        // A function that has seen a cancellation may have returned early, and the record would then hide the rest.
        cancellationToken.ThrowIfCancellationRequested();
        _context.State.ThrowIfCanceled();
    }
}
