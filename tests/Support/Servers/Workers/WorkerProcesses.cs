namespace AspireElection.Tests.Workers;

/// <summary>The worker processes of one test. Disposing the collection terminates them.</summary>
internal sealed class WorkerProcesses : List<WorkerProcess>, IAsyncDisposable
{
    public WorkerProcess Track(WorkerProcess process)
    {
        Add(process);
        return process;
    }

    /// <summary>Returns the output of all processes, for the failure message of a test.</summary>
    public string GetOutput() => string.Join('\n', this.SelectMany(p => p.Errors.Concat(p.Output)));

    public async ValueTask DisposeAsync()
    {
        foreach (var process in this)
            await process.DisposeAsync();
    }
}
