namespace AspireElection.Stores.Sql;

/// <summary>The name of a table, quoted for a dialect.</summary>
/// <param name="Schema">The unquoted schema, or null for the connection's default.</param>
/// <param name="Table">The unquoted table name.</param>
/// <param name="Qualified">The quoted name, with the schema if there is one.</param>
internal sealed record TableName(string? Schema, string Table, string Qualified)
{
    /// <summary>PostgreSQL's limit, which is the lowest.</summary>
    private const int MaxLength = 63;

    /// <summary>Lists the options' problems. Valid names need no escaping, not even in a string literal.</summary>
    public static IEnumerable<string> Validate(string? schema, string table, SqlDialect? dialect)
    {
        const string Allowed = "allowed: 1 to 63 characters from A-Z a-z 0-9 _ -";
        if (!string.IsNullOrEmpty(schema) && !IsValid(schema))
            yield return $"Schema is '{UntrustedText.Line(schema)}'; {Allowed}";
        if (!IsValid(table))
            yield return $"Table is '{UntrustedText.Line(table)}'; {Allowed}. Set Schema to choose a schema";
        if (dialect is { } value && !Enum.IsDefined(value))
            yield return $"Dialect is {value}; allowed: {string.Join(", ", Enum.GetNames<SqlDialect>())}";
    }

    public override string ToString() => Qualified;

    private static bool IsValid(string? name) =>
        name is { Length: > 0 and <= MaxLength } && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');
}
