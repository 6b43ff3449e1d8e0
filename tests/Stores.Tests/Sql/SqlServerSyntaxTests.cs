using System.Reflection;
using AspireElection.Stores.Sql;
using Microsoft.SqlServer.TransactSql.ScriptDom;

namespace AspireElection.Tests.Sql;

/// <summary>Parses the SQL Server dialect with Microsoft's parser, which needs no server.</summary>
public sealed class SqlServerSyntaxTests
{
    private static readonly Dialect SqlServer = Dialect.Of(SqlDialect.SqlServer);

    [Theory]
    [InlineData(null, "election_records")]
    [InlineData("my-schema", "order")]
    public void Every_statement_parses_in_SQL_Server_2016_and_in_the_latest_version(string? schema, string table)
    {
        var name = SqlServer.Name(schema, table);
        // Reflection also finds statements that are added later.
        var statements = typeof(Dialect).GetMethods(BindingFlags.Public | BindingFlags.Instance)
            .Where(method => method.ReturnType == typeof(string) && method.DeclaringType == typeof(Dialect))
            .Select(method => (string?)method.Invoke(SqlServer, [.. method.GetParameters().Select(CreateArgument)]))
            .OfType<string>()
            .ToList();

        Assert.Equal(18, statements.Count);
        Assert.All(statements, statement => Assert.Empty(FindErrors(statement)));

        object? CreateArgument(ParameterInfo p) =>
            p.ParameterType == typeof(TableName) ? name
            : p.ParameterType == typeof(int) ? 200
            : p.ParameterType.IsValueType ? Activator.CreateInstance(p.ParameterType)
            : null;
    }

    /// <summary>The driver's count would include the rows that a trigger changes.</summary>
    [Fact]
    public void Every_conditional_write_reports_its_own_row_count()
    {
        var table = SqlServer.Name(null, "records");
        Assert.All(
            [SqlServer.InsertRecord(table), SqlServer.UpdateRecord(table), SqlServer.AdvanceFence(table)],
            statement => Assert.EndsWith("; SELECT @@ROWCOUNT", statement, StringComparison.Ordinal));
    }

    [Fact]
    public void The_check_rejects_another_dialect_and_errors_in_dynamic_SQL()
    {
        Assert.NotEmpty(FindErrors(Dialect.Of(SqlDialect.Sqlite).InsertRecord(SqlServer.Name(null, "records"))));
        Assert.NotEmpty(FindErrors("EXEC(N'CREATE SCHEMA')"));
    }

    private static List<string> FindErrors(string sql)
    {
        List<string> found = [];
        foreach (var parser in (TSqlParser[])[new TSql130Parser(true), new TSql170Parser(true)])
        {
            var dynamicSql = new DynamicSqlVisitor();
            parser.Parse(new StringReader(sql), out var errors).Accept(dynamicSql);
            found.AddRange(errors.Select(error => $"{error.Message} in {sql}"));
            found.AddRange(dynamicSql.Statements.SelectMany(FindErrors));
        }

        return found;
    }

    private sealed class DynamicSqlVisitor : TSqlFragmentVisitor
    {
        public List<string> Statements { get; } = [];

        public override void Visit(ExecutableStringList node) =>
            Statements.Add(string.Concat(node.Strings.Cast<StringLiteral>().Select(part => part.Value)));
    }
}
