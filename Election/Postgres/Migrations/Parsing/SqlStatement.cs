using Npgsql;

namespace AspireElection.Jobs;

/// <summary>One statement of a SQL file.</summary>
/// <param name="Text">Without leading comments and the closing semicolon.</param>
/// <param name="Keywords">Its unquoted words outside parentheses, in upper case and each followed by a space. Only the first few.</param>
/// <param name="Line">The line on which it begins, from 1.</param>
/// <param name="CopyData">The rows that follow <c>COPY … FROM stdin</c>; otherwise null.</param>
internal sealed record SqlStatement(string Text, string Keywords, int Line, string? CopyData = null)
{
    public bool BeginsTransaction => Is("BEGIN") || Is("START TRANSACTION");

    public bool CommitsTransaction => (Is("COMMIT") || Is("END")) && !Has("PREPARED");

    public bool Is(string firstWords) => Keywords.StartsWith(firstWords + ' ', StringComparison.Ordinal);

    public bool Has(string words) => Keywords.Contains($" {words} ", StringComparison.Ordinal);

    /// <summary>
    /// The unused positional parameter makes Npgsql send the text as it is. Without one it splits at semicolons, which breaks <c>BEGIN ATOMIC</c> bodies.
    /// </summary>
    public NpgsqlBatchCommand ToCommand() => new(Text) { Parameters = { new NpgsqlParameter<bool> { TypedValue = true } } };
}
