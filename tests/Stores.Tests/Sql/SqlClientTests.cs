using System.Data.Common;
using AspireElection.Stores.Sql;
using Microsoft.Data.SqlClient;

namespace AspireElection.Tests.Sql;

/// <summary>How the store opens SqlClient's connections, against a listener that drops them.</summary>
public sealed class SqlClientTests
{
    [Fact]
    public async Task Each_open_after_a_failed_one_contacts_the_server_with_an_unchanged_connection_string()
    {
        var accepted = 0;
        await using var server = new LoopbackListener(_ => Task.FromResult(Interlocked.Increment(ref accepted)));
        var connectionString = $"Server=127.0.0.1,{server.Port};User ID=shop;Connect Timeout=1";

        for (var attempt = 0; attempt < 3; attempt++)
        {
            var before = Volatile.Read(ref accepted);
            await using var connection = new SqlConnection(connectionString);

            await Assert.ThrowsAnyAsync<DbException>(
                () => Dialect.Of(SqlDialect.SqlServer).OpenAsync(connection, TestContext.Current.CancellationToken));

            Assert.True(Volatile.Read(ref accepted) > before, "The pool repeated its last error.");
            Assert.Equal(connectionString, connection.ConnectionString);
        }
    }
}
