using System.Data.Common;
using AspireElection.Stores.Sql;

namespace AspireElection.Faults.Harness;

/// <summary>The SQL store on a SQLite file in a temporary folder, with the default rollback journal.</summary>
internal sealed class SqliteTestbed() : SqlTestbed(SqlDialect.Sqlite, "integer")
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("election-faults-");

    public override string Store => "sqlite";

    /// <remarks>A pooled connection would keep using a deleted file.</remarks>
    protected override string RegisterSettings => "Pooling=false;Default Timeout=1";

    private string DatabaseFile => Path.Combine(_folder.FullName, "election.db");

    /// <summary>Locks the database until the returned connection is disposed.</summary>
    /// <param name="mode"><c>IMMEDIATE</c> blocks writers, and <c>EXCLUSIVE</c> also blocks readers.</param>
    public async Task<DbConnection> LockAsync(string mode)
    {
        var connection = (Database with { ConnectionString = $"{Database.ConnectionString};Pooling=false" })
            .CreateConnection();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = $"PRAGMA busy_timeout = 20000; BEGIN {mode}";
        await command.ExecuteNonQueryAsync();
        return connection;
    }

    /// <summary>
    /// Freezes the process while it holds no lock. One that is frozen with a lock blocks all other nodes until it
    /// resumes, which is the fault "write lock held".
    /// </summary>
    public override async Task<TimeSpan> FreezeAsync(NodeProcess process)
    {
        await using var exclusive = await LockAsync("EXCLUSIVE");
        var at = process.Freeze();
        await RunClock.UntilAsync(() => HasStopped(process), TimingBounds.Generous, () => $"{process.Name} to stop");
        return at;
    }

    public override Task WipeAsync()
    {
        File.Delete(DatabaseFile);
        return CreateRegisterAsync();
    }

    public override ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return default;
    }

    protected override Task StartDatabaseAsync() => Task.CompletedTask;

    protected override string ConnectionStringFor(int port) => $"Data Source={DatabaseFile}";

    /// <summary>A signal takes effect on each thread only when that thread is next scheduled.</summary>
    private static bool HasStopped(NodeProcess process)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{process.Id}/task").All(thread =>
                File.ReadLines(Path.Combine(thread, "status")).Contains("State:\tT (stopped)"));
        }
        catch (IOException)
        {
            return false; // A thread has just exited.
        }
    }
}
