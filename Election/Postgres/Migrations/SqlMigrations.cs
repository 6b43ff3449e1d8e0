using AspireElection.Fencing;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Jobs;

/// <summary>
/// Brings the database's schema up to date, once in the whole cluster. Each file is one transaction under the fencing
/// token: a leader whose time is over cannot apply half of it, nor apply it a second time.
/// </summary>
/// <param name="find">The database; asked for when the job runs.</param>
/// <param name="files">In their order.</param>
/// <param name="lease">Of the election.</param>
internal sealed class SqlMigrations(Func<NpgsqlDataSource?> find, IReadOnlyList<SqlMigration> files, TimeSpan lease) : ILeaderJob
{
    private const string Create = """
        CREATE TABLE IF NOT EXISTS applied_migrations (
            file text PRIMARY KEY, checksum text NOT NULL, term bigint NOT NULL, node_id text NOT NULL,
            applied timestamptz NOT NULL DEFAULT now())
        """;

    private const string Find = "SELECT checksum FROM applied_migrations WHERE file = $1";

    private const string Note = "INSERT INTO applied_migrations (file, checksum, term, node_id) VALUES ($1, $2, $3, $4)";

    public string Name => "migrations";

    public JobSchedule Schedule { get; } = JobSchedule.Once(SqlMigration.VersionOf(files));

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        if (find() is not { } database)
            return JobOutcome.Skipped("no database");
        for (var i = 0; i < files.Count; i++)
        {
            await ApplyAsync(database, context.Term, files[i], stopping);
            await context.ReportAsync((i + 1.0) / files.Count);
        }

        return JobOutcome.Done;
    }

    private async Task ApplyAsync(NpgsqlDataSource database, Term term, SqlMigration file, CancellationToken stopping)
    {
        await using var fenced = await PostgresFencedTransaction.BeginAsync(database, term, lease, stopping);
        if (await fenced.Connection.RunAsync([new(Create), Sql.Of(Find, file.File)], stopping) is string checksum)
        {
            if (checksum != file.Checksum)
                throw new InvalidOperationException($"{file.File} was changed after it had been applied; put it back and add a new file.");
            return;
        }

        try
        {
            // A migration may take as long as the leadership lasts.
            await using var command = new NpgsqlCommand(file.Sql, fenced.Connection) { CommandTimeout = 0 };
            await command.ExecuteNonQueryAsync(stopping);
        }
        catch (PostgresException exception)
        {
            throw new InvalidOperationException($"{file.File}: {exception.MessageText} ({exception.SqlState})", exception);
        }

        await fenced.Connection.RunAsync([Sql.Of(Note, file.File, file.Checksum, term.Token, term.Candidate.NodeId)], stopping);
        await fenced.CommitAsync(stopping);
    }
}
