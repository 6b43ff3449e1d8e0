using System.Text.RegularExpressions;

namespace AspireElection.Migrations;

/// <summary>
/// A PostgreSQL statement that creates a named index. A failed <c>CREATE INDEX CONCURRENTLY</c> leaves an invalid
/// index, which <c>IF NOT EXISTS</c> would accept as a success.
/// </summary>
/// <param name="Index">The name of the index, as the statement has it.</param>
/// <param name="Table">The name of the table, as the statement has it.</param>
internal sealed partial record IndexStatement(string Index, string Table)
{
    /// <summary>
    /// Returns the name to drop if the index <c>$1</c> of the table <c>$2</c> is invalid. The index of a partitioned
    /// table does not count, because it is invalid until the indexes of all partitions are attached.
    /// </summary>
    public const string FindInvalid = """
        SELECT indexrelid::regclass::text FROM pg_index JOIN pg_class c ON c.oid = indexrelid
        WHERE NOT indisvalid AND c.relkind = 'i' AND c.relname = (parse_ident($1))[1]::name
            AND indrelid = to_regclass($2)
        """;

    /// <summary>Reads a statement without leading comments. Returns null if it creates no named index.</summary>
    public static IndexStatement? Parse(string statement) =>
        Pattern().Match(statement) is { Success: true, Groups: var names }
            ? new(names["index"].Value, names["table"].Value)
            : null;

    [GeneratedRegex(
        """\ACREATE\s+(UNIQUE\s+)?INDEX\s+(?>(CONCURRENTLY\s+)?)(IF\s+NOT\s+EXISTS\s+)?""" +
        """(?<index>"[^"]+"|[\w$]+)\s+ON\s+(ONLY\s+)?(?<table>("[^"]+"|[\w$.])+)""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Pattern();
}
