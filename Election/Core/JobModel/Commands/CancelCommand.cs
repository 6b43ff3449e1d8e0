namespace AspireElection.Jobs;

/// <summary>Names the runs that it cancels, so it cannot hit a later one, however late it is read.</summary>
/// <param name="Id">Increases with each such command for a job.</param>
/// <param name="Runs">The hashes of their <see cref="Occurrence.Id"/>.</param>
/// <param name="By">The node or user that gave the command, for the log.</param>
internal sealed record CancelCommand(long Id, string Runs, string By)
{
    public bool Covers(Occurrence? run) =>
        run is not null && Runs.Contains(RunRequest.Hash(run.Id), StringComparison.Ordinal);
}
