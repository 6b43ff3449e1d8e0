using System.Data.Common;
using MySqlConnector;

namespace AspireElection.Tests.Sql;

/// <summary>Makes an open transaction on MySQL or MariaDB the victim of a deadlock.</summary>
internal static class MySqlDeadlock
{
    /// <param name="rival">A closed connection for the other transaction. It is disposed.</param>
    /// <param name="execute">Runs a statement in the victim's transaction.</param>
    public static async Task LoseAsync(DbConnection rival, Func<string, Task> execute)
    {
        await using var disposal = rival;
        await rival.OpenAsync();
        var table = SqlDatabase.NewName();
        await RunAsync($"CREATE TABLE {table} (id int PRIMARY KEY, n int)");
        await RunAsync($"INSERT INTO {table} VALUES (1, 0), (2, 0)");
        await execute($"UPDATE {table} SET n = 1 WHERE id = 1");

        // The server rolls back the transaction that has changed fewer rows. An update of a range could scan the whole
        // table, and so wait for the first row too early.
        await RunAsync($"BEGIN; UPDATE {table} SET n = 2 WHERE id = 2");
        await RunAsync($"INSERT INTO {table} VALUES {string.Join(',', Enumerable.Range(3, 200).Select(Row))}");
        var blocked = RunAsync($"UPDATE {table} SET n = 2 WHERE id = 1; COMMIT");
        var error = await Assert.ThrowsAsync<MySqlException>(() => execute($"UPDATE {table} SET n = 1 WHERE id = 2"));
        await blocked;
        Assert.Equal(MySqlErrorCode.LockDeadlock, error.ErrorCode);

        static string Row(int id) => $"({id}, 0)";

        async Task RunAsync(string sql)
        {
            await using var command = rival.CreateCommand();
            command.CommandText = sql;
            await command.ExecuteNonQueryAsync();
        }
    }
}
