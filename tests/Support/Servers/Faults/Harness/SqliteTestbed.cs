using System.Data.Common;
using AspireElection.FaultNodes;
using AspireElection.Stores.Sql;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>The SQL store on a SQLite file in a temporary folder, with the default rollback journal.</summary>
internal sealed class SqliteTestbed() : SqlTestbed(SqlDialect.Sqlite, "integer")
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("election-faults-");

    public override string Store => "sqlite";

    protected override string RegisterSettings => $"Data Source={RegisterFile};Pooling=false;Default Timeout=1";

    private string DatabaseFile => Path.Combine(_folder.FullName, "election.db");

    /// <summary>The register and its fence have a separate file, so that they survive a wipe.</summary>
    private string RegisterFile => Path.Combine(_folder.FullName, "register.db");

    /// <summary>Blocks writes to the election's file until the returned connection is disposed.</summary>
    public Task<DbConnection> BlockWritesAsync() => LockAsync(DatabaseFile, "IMMEDIATE");

    /// <summary>
    /// Freezes the process while it holds no lock. One that is frozen with a lock blocks all other nodes until it
    /// resumes, which is the fault "write lock held".
    /// </summary>
    public override async Task<TimeSpan> FreezeAsync(NodeProcess process)
    {
        await using var register = await LockAsync(RegisterFile, "EXCLUSIVE");
        await using var election = await LockAsync(DatabaseFile, "EXCLUSIVE");
        var at = process.Freeze();
        await RunClock.UntilAsync(() => HasStopped(process), TimingBounds.Generous, () => $"{process.Name} to stop");
        return at;
    }

    /// <remarks>
    /// SQLite finds a journal by the file's name, so it could apply the journal of a write in progress to the new file.
    /// </remarks>
    public override async Task WipeAsync()
    {
        await using var exclusive = await LockAsync(DatabaseFile, "EXCLUSIVE");
        File.Delete(DatabaseFile);
    }

    public override ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return default;
    }

    protected override Task StartDatabaseAsync() => Task.CompletedTask;

    protected override string ConnectionStringFor(int port) => $"Data Source={DatabaseFile}";

    protected override Task ExecuteAsync(string sql) => ExecuteAsync($"Data Source={RegisterFile}", sql);

    /// <summary>Locks a file until the returned connection is disposed.</summary>
    /// <param name="file">The path of the database.</param>
    /// <param name="mode"><c>IMMEDIATE</c> blocks writers, and <c>EXCLUSIVE</c> also blocks readers.</param>
    private static async Task<DbConnection> LockAsync(string file, string mode)
    {
        var connection = new SqlLocation(SqlDialect.Sqlite, $"Data Source={file};Pooling=false").CreateConnection();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = $"PRAGMA busy_timeout = 20000; BEGIN {mode}";
        await command.ExecuteNonQueryAsync();
        return connection;
    }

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
