using System.Data.Common;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>Saves and restores the tables of a PostgreSQL database.</summary>
internal abstract class PostgresTablesFixtureStore(PostgresServer server) : SqlFixtureStore
{
    protected override string ListTables =>
        "SELECT tablename::text FROM pg_tables WHERE schemaname = 'public' ORDER BY 1";

    public override DbConnection CreateConnection() => new NpgsqlConnection(server.ConnectionString);

    /// <summary>The servers that the tests fetch come without <c>pg_dump</c>.</summary>
    protected override async Task<IEnumerable<string>> DefineAsync(string table) => (await QueryAsync($"""
        SELECT format('CREATE %sTABLE {table} (%s)', CASE relpersistence WHEN 'u' THEN 'UNLOGGED ' END, concat_ws(', ',
            (SELECT string_agg(concat_ws(' ', quote_ident(attname), format_type(atttypid, atttypmod),
                    (SELECT 'COLLATE ' || quote_ident(collname) FROM pg_collation
                        WHERE oid = attcollation AND collname <> 'default'),
                    CASE WHEN attnotnull THEN 'NOT NULL' END,
                    'DEFAULT ' || pg_get_expr(adbin, adrelid),
                    CASE attidentity WHEN 'a' THEN format('GENERATED ALWAYS AS IDENTITY (START %s)',
                        nextval(pg_get_serial_sequence('{table}', attname))) END), ', ' ORDER BY attnum)
                FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
                WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped),
            (SELECT string_agg(pg_get_constraintdef(oid), ', ' ORDER BY conname) FROM pg_constraint
                WHERE conrelid = t.oid AND contype <> 'n')))
        FROM pg_class t WHERE oid = '{table}'::regclass
        UNION ALL
        SELECT pg_get_indexdef(indexrelid) FROM pg_index
        WHERE indrelid = '{table}'::regclass AND indexrelid NOT IN (SELECT conindid FROM pg_constraint)
        """)).Select(row => (string)row[0]);

    protected override string Insert(string table, string values) =>
        $"INSERT INTO {table} OVERRIDING SYSTEM VALUE VALUES ({values})";
}
