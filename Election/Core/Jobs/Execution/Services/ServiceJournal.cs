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
        : base(service, term, stored is null ? JobRecord.None : RecordReader.Read(stored, service.Name), stored)
    {
        _wasRead = stored is not null;
        IsUnsaved = !IsPartition || History.HasCrashed;
    }

    private bool IsPartition => Term.Partition is not null;

    public void Update(SavedPlan plan)
    {
        lock (Gate)
        {
            IsUnsaved |= IsPartition ? plan.Crashes != Draft.Plan.Crashes : plan != Draft.Plan;
            Draft = Draft with { Plan = plan };
        }
    }

    /// <summary>Retries in the background, because readers would otherwise report the service as blocked.</summary>
    public async Task RecordStartAsync(DateTimeOffset now)
    {
        lock (Gate)
            Draft = Draft.Start(now, keepsError: false);
        if (_wasRead && !await Writer.TryWriteAsync() && !IsPartition)
            _ = Writer.WriteAsync(nextRunAt: long.MaxValue);
    }

    public void RecordEnd(JobResult result)
    {
        lock (Gate)
        {
            var instance = Draft.Describe(Draft.State.LastRun!.Value, result, result.OutcomeName);
            var record = Draft.Record.WithAttempt(instance).WithSite(result.Site);
            // A partition stores no runs that could refer to one of several sites.
            if (IsPartition && result.Outcome == RunOutcome.Failed)
                record = record with { ErrorSites = result.Site is { } site ? [site] : [] };

            Draft = Draft with { Record = record with { State = Draft.Finish(result) } };
            IsUnsaved |= !IsPartition || result.Outcome == RunOutcome.Failed;
        }
    }

    protected override IEnumerable<RecordEntry> GetEntries() =>
        base.GetEntries().Where(entry => !IsPartition || entry.Suffix is "" or ErrorSite.KeySuffix);
}
