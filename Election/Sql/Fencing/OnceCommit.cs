using System.Data.Common;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>
/// The rules of one call of <c>CommitOnceAsync</c>, with any driver. The owner of the fenced transaction calls
/// <see cref="PrepareAsync"/>, <see cref="TryRecordAsync"/> and <see cref="RunAsync"/>, and may repeat all three.
/// </summary>
internal sealed class OnceCommit
{
    private readonly JobContext _context;
    private readonly CommitKey _key;
    private readonly string _name;
    private readonly TimeSpan _retention;
    private readonly List<string> _commitIds = [];
    private CommitTable? _table;
    private bool _ownsRecord;

    private OnceCommit(JobContext context, CommitOnceOptions options)
    {
        _context = context;
        _key = CommitKey.Of(context, options);
        _name = options.Name;
        _retention = options.Retention;
    }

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
            return commit._table is null || commit._ownsRecord;
        }
        catch
        {
            // The job may repeat a transaction that has failed, as after a deadlock.
            context.State.UsedRecords.TryRemove(commit._key.RecordId, out _);
            throw;
        }
    }

    /// <summary>Replaces <see cref="FenceTable.EnsureCreatedAsync"/>.</summary>
    public Task PrepareAsync(DbConnection connection, FenceTable fence, CancellationToken cancellationToken)
    {
        _table = new CommitTable(connection, fence);
        return _table.PrepareAsync(_key, _retention, cancellationToken);
    }

    /// <summary>Records the occurrence in a fenced transaction, or returns false if it has been committed.</summary>
    /// <exception cref="InvalidOperationException">Its record may have been pruned.</exception>
    public async Task<bool> TryRecordAsync(DbTransaction transaction, CancellationToken cancellationToken)
    {
        var commitId = Guid.NewGuid().ToString("N");
        _commitIds.Add(commitId);
        string[] texts = [_context.Term.Election, _context.Name, _context.Partition?.Key ?? "", _name];
        var stored = await _table!.RecordAsync(transaction, _key, commitId, texts, cancellationToken);
        // An earlier ID of this call shows that only the response to its commit was lost.
        _ownsRecord = _commitIds.Contains(stored.CommitId);
        if (stored.CommitId != commitId)
            return false;

        if (_key.Ticks == Dialect.NoTicks || _key.Ticks > stored.PrunedTicks)
            return true;

        throw new InvalidOperationException(
            $"{Subject} is refused, because it may have committed before: the records in {_table.Name} were pruned " +
            $"up to {new DateTime(stored.PrunedTicks):u}. Check the data, and do any missing work outside the job. " +
            $"To keep records longer, raise {nameof(CommitOnceOptions)}.{nameof(CommitOnceOptions.Retention)}.");
    }

    /// <summary>Returns whether an earlier transaction of this call has committed. It needs no fence.</summary>
    public async Task<bool> HasCommittedAsync(DbTransaction transaction, CancellationToken cancellationToken)
    {
        if (_commitIds.Count == 0)
            return false;

        var commitId = await _table!.FindCommitIdAsync(transaction, _key, cancellationToken);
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
