namespace AspireElection.Jobs;

/// <summary>Keeps the record of one job or service during one term, and writes its changes. Thread-safe.</summary>
internal abstract class WorkJournal
{
    private readonly string _name;

    /// <summary>Only values that differ from the ledger's <paramref name="stored"/> entries are written.</summary>
    protected WorkJournal(
        WorkDefinition work, TermContext term, JobRecord record, IReadOnlyDictionary<string, string>? stored)
    {
        var (recovered, history) = record.Recover(work);
        _name = work.Name;
        Term = term;
        Draft = new(recovered, history.Plan, term.Leadership.Term.Candidate.NodeId, term.Leadership.Token);
        History = history with { FollowsOutage = term.Context.Main.Health.HadOutage };
        Writer = new RecordWriter(work.Name, term, stored, Gate, GetEntries);
        term.Details.Register(detail => detail switch
        {
            LedgerDetail.ErrorSites => DropSitesAsync(),
            LedgerDetail.UnfinishedRuns => DropUnfinishedAsync(),
            _ => CompactBacklogAsync(),
        });
    }

    public JobHistory History { get; }

    public IReadOnlyList<string> Versions => Draft.Record.Versions;

    /// <summary>The state for display.</summary>
    public JobState State
    {
        get
        {
            var draft = Draft;
            return (draft.Record with { State = draft.Compose() }).ForDisplay(_name)!;
        }
    }

    /// <summary>The lock under which <see cref="Draft"/> is replaced.</summary>
    protected Lock Gate { get; } = new();

    protected TermContext Term { get; }

    protected RecordWriter Writer { get; }

    protected RecordDraft Draft { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    protected bool IsUnsaved { get; set; } = true;

    /// <inheritdoc cref="RecordWriter.WriteAsync"/>
    public Task SaveAsync(long nextRunAt)
    {
        bool wasUnsaved;
        lock (Gate)
        {
            wasUnsaved = IsUnsaved;
            IsUnsaved = false;
        }

        return wasUnsaved ? Writer.WriteAsync(nextRunAt) : Task.CompletedTask;
    }

    protected virtual IEnumerable<RecordEntry> GetEntries() => Draft.GetEntries(Term.Partition is not null);

    /// <summary>Returns false if there is nothing to drop.</summary>
    private async Task<bool> DropSitesAsync()
    {
        lock (Gate)
        {
            if (Draft.Record.ErrorSites is null or [])
                return false;

            Draft = Draft with { Record = Draft.Record with { ErrorSites = [] } };
        }

        await Writer.WriteChangesAsync(ErrorSite.KeySuffix);
        return true;
    }

    /// <inheritdoc cref="DropSitesAsync"/>
    private async Task<bool> DropUnfinishedAsync()
    {
        lock (Gate)
        {
            if (Draft.Unfinished.Runs.Count == 0)
                return false;

            Draft = Draft with { Dropped = Draft.Record.Unfinished };
        }

        // The other entries may still lack this term's plan.
        await Writer.WriteChangesAsync(UnfinishedList.KeySuffix);
        return true;
    }

    /// <inheritdoc cref="DropSitesAsync"/>
    private async Task<bool> CompactBacklogAsync()
    {
        Task write;
        lock (Gate)
        {
            var backlog = Draft.Record.Backlog;
            if (backlog.Listed.Ranges.Count <= 1 || backlog == Draft.Compacted)
                return false;

            Draft = Draft with { Compacted = backlog };
            // An unsaved draft may still lack this term's plan, or the plan that follows a result.
            write = IsUnsaved ? Task.CompletedTask : Writer.WriteChangesAsync(suffix: "");
        }

        await write;
        return true;
    }
}
