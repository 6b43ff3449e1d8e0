using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>
/// An election store that uses files in a local folder to elect a leader among the processes of one machine. It needs
/// no server.
/// </summary>
/// <remarks>
/// <para>
/// Each term is a numbered file that is created exclusively and rewritten on every renewal. Each node measures the
/// lease by its own clock, from when it first sees a version of the file. There is no lock that a suspended process
/// could hold. <see cref="TermFiles"/> explains why there is never more than one holder.
/// </para>
/// <para>
/// After all nodes crash, the first campaign waits one lease duration, because it cannot know when the last holder
/// stopped. The folder must be on a local file system, which containers on that machine may share. Network file systems
/// and folders shared with a virtual machine do not give the required guarantees. Delete files manually only while no
/// node is running.
/// </para>
/// </remarks>
/// <param name="directory">
/// The parent folder. The store creates the subfolder <c>aspire-election</c> in it on first use.
/// </param>
/// <param name="clock">
/// The clock that measures leases. Its wall clock is used for fencing tokens and member timestamps.
/// </param>
public sealed class FileStore(string directory, TimeProvider clock) : IElectionStore, IStoreCapabilities
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(5);

    private readonly StoreFolder _folder = new(directory, clock);
    private readonly ConcurrentDictionary<string, Files> _elections = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _disposing = new();
    private readonly Lock _gate = new();
    private Observations? _observations;
    private FirstReadFence? _fence;
    private FolderWatch? _watch;

    static FileStore() => StoreCapabilities.Declare("file", new() { MaxPartitions = 512 });

    /// <summary>Initializes a new instance that uses the system's boot clock.</summary>
    /// <param name="directory">A local folder that all nodes share. The default is <see cref="DefaultFolder"/>.</param>
    public FileStore(string? directory = null)
        : this(directory ?? DefaultFolder, BootClock.Instance)
    {
    }

    /// <summary>Gets the default folder, which is a per-user folder in the system's temporary folder.</summary>
    /// <remarks>
    /// A folder for all users would be owned by the first one to create it, and other users' nodes could not write to
    /// it.
    /// </remarks>
    internal static string DefaultFolder => Path.Combine(Path.GetTempPath(), $"aspire-election-{Environment.UserName}");

    /// <summary>
    /// Checks whether a folder is permanently unusable, because it is on a network file system or the current user
    /// cannot create it or write to it.
    /// </summary>
    /// <remarks>
    /// The folder is created if it does not exist. A full disk is not reported, because it may be temporary.
    /// </remarks>
    /// <param name="directory">The folder that would be passed to the constructor.</param>
    /// <returns>A description of the problem, or null if the folder is usable.</returns>
    internal static string? FindFolderProblem(string directory)
    {
        try
        {
            var folder = new StoreFolder(directory, TimeProvider.System);
            return folder.Use(() =>
            {
                Directory.CreateDirectory(folder.Leases);
                using var probe = new FileStream(
                    Path.Combine(folder.Root, StoreFolder.UniqueName()),
                    FileMode.CreateNew,
                    FileAccess.Write,
                    FileShare.None,
                    1,
                    FileOptions.DeleteOnClose);
                return (string?)null;
            });
        }
        catch (StoreUnavailableException unusable)
        {
            return StoreFolder.IsPermanent(unusable.InnerException) ? unusable.Message : null;
        }
    }

    /// <inheritdoc/>
    public string Kind => "file";

    StoreCapabilities IStoreCapabilities.Capabilities => field ??= StoreCapabilities.OfKind(Kind) with
    {
        Clock = clock,
        ReadValueAsync = (election, key, cancellationToken) =>
            ReadLedgerAsync(election, ledger => ledger.Values.GetValueOrDefault(key), cancellationToken),
        RenewBlocking = RenewBlocking,
    };

    /// <inheritdoc/>
    public async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        var files = GetFiles(candidacy.Election);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _disposing.Token);
        try
        {
            return await Fence.TrackAsync(files.Lease.AcquireAsync(candidacy, linked.Token));
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new ObjectDisposedException(nameof(FileStore));
        }
    }

    /// <inheritdoc/>
    public ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(term);
        cancellationToken.ThrowIfCancellationRequested();
        return GetFiles(term.Election).Lease.RenewAsync(term, leaseDuration);
    }

    /// <inheritdoc/>
    public ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(term);
        cancellationToken.ThrowIfCancellationRequested();
        Fence.Forget(term);
        var files = GetFiles(term.Election);
        files.Ledger.ForgetDocument();
        return files.Lease.ReleaseAsync(term);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken)
    {
        lock (_gate)
            _observations ??= new Observations(Kind, observed => GetFiles(observed.Election).Lease.Watch(observed));
        return _observations.ObserveAsync(election, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(self);
        return Use(self.Election, files => files.Members.Heartbeat(self), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken) =>
        Use(election, files => files.Members.List(), cancellationToken);

    /// <inheritdoc/>
    public async ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        cancellationToken.ThrowIfCancellationRequested();
        await _folder.Run(() => GetFiles(election).Members.Leave(id));
    }

    /// <inheritdoc/>
    public ValueTask<int> RemoveStaleAsync(
        string election, TimeSpan nodeTimeout, CancellationToken cancellationToken) =>
        Use(election, files => files.Members.RemoveStale(nodeTimeout), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken) =>
        ReadLedgerAsync(election, ledger => ledger.Read(prefix), cancellationToken);

    /// <inheritdoc/>
    public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await WriteLedgerAsync(LedgerWrite.Set(term, key, value), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await WriteLedgerAsync(LedgerWrite.Delete(term, key), cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask AppendAsync(
        Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await WriteLedgerAsync(LedgerWrite.Append(term, log, entry, keep), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken) =>
        ReadLedgerAsync(election, ledger => ledger.ReadLog(log), cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        await _disposing.CancelAsync();
        _observations?.Close(new ObjectDisposedException(nameof(FileStore)));
        FolderWatch? watch;
        lock (_gate)
            (watch, _watch) = (_watch, null);
        watch?.Return();
        // A candidate stops without waiting for its history to be written, and the caller may delete the folder next.
        await Task.WhenAll(_elections.Values.Select(files => files.Ledger.CloseAsync()))
            .CompletesWithinAsync(FlushTimeout, clock);
    }

    /// <summary>An ordinary renewal needs no pool thread, because it consists of synchronous file operations.</summary>
    private IEnumerable<Task<RenewAnswer>> RenewBlocking(IReadOnlyList<Term> terms, TimeSpan leaseDuration) =>
        terms.Select(term => RenewAsync(term, leaseDuration, CancellationToken.None).AsTask());

    private async ValueTask<T> ReadLedgerAsync<T>(
        string election, Func<LedgerDocument, T> read, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        await Fence.BeforeReadAsync(election, cancellationToken);
        return await Use(election, files => files.Ledger.Read(read), cancellationToken);
    }

    private Task WriteLedgerAsync(LedgerWrite write, CancellationToken cancellationToken) =>
        GetFiles(write.Term.Election).Ledger.WriteAsync(write, cancellationToken);

    private ValueTask<T> Use<T>(string election, Func<Files, T> use, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var files = GetFiles(election);
        return ValueTask.FromResult(_folder.Use(() => use(files)));
    }

    private Files GetFiles(string election)
    {
        ObjectDisposedException.ThrowIf(_disposing.IsCancellationRequested, this);
        return _elections.GetOrAdd(election, static (name, store) => new Files(
            new FileLease(new LeaseFolder(name, store._folder, store.Watch), store.Clock),
            new MemberFiles(store._folder.MembersOf(name), store._folder, store.Clock),
            new LedgerFiles(store._folder.LedgerOf(name), store._folder, store.Clock)), this);
    }

    private TimeProvider Clock => clock;

    private FirstReadFence Fence => _fence ?? LazyInitializer.EnsureInitialized(
        ref _fence, () => new(term => WriteLedgerAsync(LedgerWrite.Fence(term), default)));

    private FolderWatch Watch()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposing.IsCancellationRequested, this);
            return _watch ??= FolderWatch.Rent(_folder.Leases);
        }
    }

    private sealed record Files(FileLease Lease, MemberFiles Members, LedgerFiles Ledger);
}
