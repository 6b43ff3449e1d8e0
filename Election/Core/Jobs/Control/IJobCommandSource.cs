namespace AspireElection.Jobs;

/// <summary>Provides the commands that a <see cref="JobCommandPoller"/> applies.</summary>
internal interface IJobCommandSource
{
    /// <summary>The name of the side election that holds the commands.</summary>
    string Election { get; }

    Task<JobCommands> ReadAsync(CancellationToken cancellationToken);
}
