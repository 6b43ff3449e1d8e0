using System.Data.Common;
using AspireElection.Fencing;
using MySqlConnector;

namespace AspireElection.ShopApp;

internal sealed class SqlOrderWriter(ILeaderElection election, DbDataSource shop) : OrderWriter(election)
{
    public static async Task MigrateAsync(DbDataSource shop, CancellationToken cancellationToken)
    {
        await using var create = shop.CreateCommand(
            "CREATE TABLE IF NOT EXISTS orders (id int AUTO_INCREMENT PRIMARY KEY, token bigint NOT NULL, note text)");
        await create.ExecuteNonQueryAsync(cancellationToken);
    }

    protected override async Task WriteAsync(Term term, string note, CancellationToken cancellationToken)
    {
        await using var fenced = await SqlFencedTransaction.BeginAsync(shop, term, cancellationToken);
        await using var insert = fenced.CreateCommand("INSERT INTO orders (token, note) VALUES (@token, @note)");
        insert.Parameters.Add(new MySqlParameter("token", term.Token));
        insert.Parameters.Add(new MySqlParameter("note", note));
        await insert.ExecuteNonQueryAsync(cancellationToken);
        await fenced.CommitAsync(cancellationToken);
    }
}
