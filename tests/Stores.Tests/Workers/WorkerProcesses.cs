namespace AspireElection.Workers;

/// <summary>The processes of one test, ended with it.</summary>
internal sealed class WorkerProcesses : List<WorkerProcess>, IAsyncDisposable
{
    public WorkerProcess Own(WorkerProcess process)
    {
        Add(process);
        return process;
    }

    /// <summary>All that they printed, for the message of a test that failed.</summary>
    public string Printed() => string.Join('\n', this.SelectMany(p => p.Errors.Concat(p.Output)));

    public async ValueTask DisposeAsync()
    {
        foreach (var process in this)
            await process.DisposeAsync();
    }
}
