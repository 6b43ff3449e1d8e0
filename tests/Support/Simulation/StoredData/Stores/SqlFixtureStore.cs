using System.Data.Common;
using System.Globalization;
using AspireElection.Fencing;
using AspireElection.Hosting;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>A SQL database. A row is a statement that creates or fills a table.</summary>
internal abstract class SqlFixtureStore : FixtureStore
{
    public override IEnumerable<string> Parts =>
        [.. base.Parts, .. FixtureParts.Partitioned, "fence", "commits", "step-table"];

    /// <summary>A query for the names of the tables, in their order.</summary>
    protected abstract string ListTables { get; }

    public override void Use(ElectionBuilder election) =>
        election.UseSql(_ => CreateConnection(), options => options.PollPeriod = TimeSpan.FromMilliseconds(100));

    public override async IAsyncEnumerable<FixtureRow> SaveAsync()
    {
        foreach (var table in await ListTablesAsync())
        {
            foreach (var statement in await DefineAsync(table))
                yield return new(statement);

            foreach (var row in await QueryAsync($"SELECT * FROM {table} ORDER BY 1"))
                yield return new(Insert(table, string.Join(", ", row.Select(ToLiteral))));
        }
    }

    public override async Task RestoreAsync(IReadOnlyList<FixtureRow> rows)
    {
        List<string> statements =
            [.. (await ListTablesAsync()).Select(table => $"DROP TABLE {table}"), .. rows.Select(row => row[0])];
        if (statements.Count > 0)
            await QueryAsync($"BEGIN; {string.Join(";\n", statements)}; COMMIT");
    }

    public override async Task WriteFencedAsync(Term term)
    {
        await using var connection = CreateConnection();
        await connection.OpenAsync();
        await using var fenced = await SqlFencedTransaction.BeginAsync(connection, term);
        await fenced.CommitAsync();
    }

    public abstract DbConnection CreateConnection();

    /// <summary>Returns the statements that create a table as it is, without its rows.</summary>
    protected abstract Task<IEnumerable<string>> DefineAsync(string table);

    protected virtual string Insert(string table, string values) => $"INSERT INTO {table} VALUES ({values})";

    protected virtual string Quote(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    protected async Task<List<object[]>> QueryAsync(string sql)
    {
        await using var connection = CreateConnection();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync();
        List<object[]> rows = [];
        do
        {
            while (await reader.ReadAsync())
            {
                rows.Add(new object[reader.FieldCount]);
                reader.GetValues(rows[^1]);
            }
        }
        while (await reader.NextResultAsync());
        return rows;
    }

    private async Task<IEnumerable<string>> ListTablesAsync() =>
        (await QueryAsync(ListTables)).Select(row => (string)row[0]);

    private string ToLiteral(object value) => value switch
    {
        DBNull => "NULL",
        string or Guid => Quote($"{value}"),
        DateTime time => Quote($"{time:O}"),
        bool or int or long => Convert.ToString(value, CultureInfo.InvariantCulture)!,
        _ => throw new NotSupportedException($"A column has the type {value.GetType()}; add a literal for it."),
    };
}
