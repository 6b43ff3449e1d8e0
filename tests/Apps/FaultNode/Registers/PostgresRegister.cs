using AspireElection.Fencing;
using Npgsql;

namespace AspireElection.FaultNodes.Registers;

/// <summary>
/// A fenced test resource that records every accepted write in a PostgreSQL table, over a dedicated connection.
/// </summary>
internal sealed class PostgresRegister(string connectionString) : IRegister
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1);

    private readonly NpgsqlDataSource _database =
        NpgsqlDataSource.Create(connectionString + ";Maximum Pool Size=2;Timeout=1;Command Timeout=2");

    public async Task WriteAsync(Term term, CancellationToken cancellationToken)
    {
        await using var fenced =
            await PostgresFencedTransaction.BeginAsync(_database, term, IdleTimeout, cancellationToken);
        // The transaction already holds the fence, so row numbers are assigned in commit order.
        await using var write = new NpgsqlCommand("INSERT INTO register (token) VALUES ($1)", fenced.Connection);
        write.Parameters.Add(new NpgsqlParameter<long> { TypedValue = term.Token });
        await write.ExecuteNonQueryAsync(cancellationToken);
        await fenced.CommitAsync(cancellationToken);
    }
}
