namespace AspireElection.FaultNodes.Registers;

/// <summary>A fenced resource that only the newest leader may write to. The test reads it to verify fencing.</summary>
internal interface IRegister
{
    /// <summary>Writes the term's fencing token to the fenced resource.</summary>
    /// <exception cref="StaleTermException">The fence rejected the write.</exception>
    Task WriteAsync(Term term, CancellationToken cancellationToken);

    public static IRegister Open(string? location, IElectionStore store) => location?.Split(':', 2) switch
    {
        ["redis", var connectionString] => new RedisRegister(connectionString),
        ["postgres", var connectionString] => new PostgresRegister(connectionString),
        ["sql", var database] => new SqlRegister(SqlLocation.Parse(database)),
        [ValueRegister.CommandName, ..] => new ValueRegister(store),
        _ => new LedgerRegister(store),
    };
}
