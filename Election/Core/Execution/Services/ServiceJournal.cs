namespace AspireElection.Jobs;

/// <summary>
/// Records the instances of a service. A partition records only its failures and crashes, because hundreds may change
/// their owner together.
/// </summary>
internal sealed class ServiceJournal : WorkJournal
{
    private readonly bool _wasRead;

    /// <summary>The <paramref name="stored"/> entries are null for a partition that was handed over.</summary>
    public ServiceJournal(WorkDefinition service, TermContext term, IReadOnlyDictionary<string, string>? stored)
        : base(service, term, stored is null ? JobRecord.None : RecordReader.Read(stored, service.Name), stored) =>
        (_wasRead, IsUnsaved) = (stored is not null, !IsPartition || History.HasCrashed);

    private bool IsPartition => Term.Partition is not null;

    public Task RecordStartAsync(DateTimeOffset now)
    {
        lock (Gate)
            Start(now, keepsError: false);
        return _wasRead ? Writer.TryWriteAsync() : Task.CompletedTask;
    }

    public void RecordEnd(JobResult result)
    {
        lock (Gate)
        {
            AddRun(result, result.OutcomeName);
            (Current, IsUnsaved) = (Finish(result), IsUnsaved || !IsPartition || result.Outcome == RunOutcome.Failed);
        }
    }

    protected override bool NeedsSave(SavedPlan plan) => IsPartition ? plan.Crashes != Plan.Crashes : plan != Plan;

    protected override JobState Compose() => base.Compose() with { Interrupted = Plan.Crashes };

    protected override IEnumerable<RecordEntry> GetEntries() =>
        IsPartition ? [new("", Compose().ToJson())] : base.GetEntries();
}
