using AspireElection.Partitions;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Partitions;

[Collection(SharedPostgres.Name)]
public sealed class SqlHashTests(PostgresServer server)
{
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(32)]
    [InlineData(int.MaxValue)]
    public async Task The_PostgreSQL_expression_maps_keys_to_the_same_partitions_as_PartitionHash(int count)
    {
        string[] keys =
        [
            "", "a", "A", " a", "é", "e\u0301", "😀", @"\x41", "'", new('k', 5000),
            .. Enumerable.Range(0, 1000).Select(number => $"customer-{number}"),
        ];
        await using var source = NpgsqlDataSource.Create(server.ConnectionString);
        await using var query = source.CreateCommand(
            $"SELECT array_agg(({OutboxDatabase.IndexOfKey(count)})::int ORDER BY position) " +
            "FROM unnest($1) WITH ORDINALITY AS keys (key, position)");
        query.Parameters.AddWithValue(keys);

        Assert.Equal(keys.Select(key => PartitionHash.IndexOf(key, count)), (int[])(await query.ExecuteScalarAsync())!);
    }
}
