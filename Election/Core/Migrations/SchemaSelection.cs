using System.Data.Common;
using System.Text.RegularExpressions;
using AspireElection.Stores;

namespace AspireElection.Migrations;

/// <summary>The first schema of PostgreSQL's search path, which selects a deployment or a tenant.</summary>
internal static partial class SchemaSelection
{
    /// <summary>Represents the schema that is named after the role, which selects no tenant.</summary>
    public const string OfUser = "$user";

    /// <summary>A default of the database or the server applies to every deployment, so it selects no tenant.</summary>
    public const string IsSelected = "source IN ('client', 'session', 'user', 'database user')";

    private const string ReadPath = $"""
        SELECT current_schema()::text, setting, {IsSelected},
            CASE WHEN current_user = ANY (current_schemas(false)) THEN '{OfUser}' END
        FROM pg_settings WHERE name = 'search_path'
        """;

    /// <summary>
    /// Creates the schema before a history begins, if the path has no other. A tenant's is also created otherwise,
    /// because its tables would go to a later schema of the path, which all tenants share.
    /// </summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="term">The term in which the step runs.</param>
    /// <param name="migrations">The SQL of the build's migrations, which may create the schema itself.</param>
    /// <param name="cancellationToken">Cancels the statements.</param>
    public static async Task CreateIfMissingAsync(
        DbConnection connection, Term term, IEnumerable<string> migrations, CancellationToken cancellationToken)
    {
        var path = await ReadPathAsync(connection, cancellationToken);
        if (path.First is null or OfUser || path.First == path.FirstExisting)
            return;

        var hasOtherSchema = path.FirstExisting is not null;
        var selectsTenant = path.IsSelected && TenantLeases.IsOfTenant(term);
        if (hasOtherSchema && (!selectsTenant || IsCreatedBy(migrations, path.First)))
            return;

        try
        {
            await using var create = connection.CreateCommand();
            var name = path.First.Replace("\"", "\"\"", StringComparison.Ordinal);
            create.CommandText = $"CREATE SCHEMA IF NOT EXISTS \"{name}\"";
            await create.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (DbException refused) when (!hasOtherSchema && refused.SqlState is not null)
        {
            // The migrations may name their schemas, and otherwise the server reports that none is selected.
        }
    }

    public static bool IsCreatedBy(IEnumerable<string> migrations, string schema) => migrations
        .SelectMany(sql => CreateSchema().Matches(sql))
        .Any(match => match.Groups["name"].Value.Equals(schema, StringComparison.OrdinalIgnoreCase));

    private static async Task<SearchPath> ReadPathAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = ReadPath;
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        await row.ReadAsync(cancellationToken);
        var first = SearchPathCheck.FirstSchema(row.GetString(1), userSchema: row[3] as string);
        return new(first, FirstExisting: row[0] as string, IsSelected: row.GetBoolean(2));
    }

    [GeneratedRegex(
        """\bCREATE\s+SCHEMA\s+(IF\s+NOT\s+EXISTS\s+)?(AUTHORIZATION\s+)?("(?<name>[^"]+)"|(?<name>\w+))""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CreateSchema();

    private sealed record SearchPath(string? First, string? FirstExisting, bool IsSelected);
}
