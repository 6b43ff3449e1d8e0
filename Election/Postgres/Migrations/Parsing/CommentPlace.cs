namespace AspireElection.Migrations;

/// <summary>Where a <see cref="SqlComment"/> is, relative to the statements.</summary>
internal enum CommentPlace
{
    BetweenStatements,
    InStatement,

    /// <summary>Within parentheses or a <c>BEGIN ATOMIC</c> body, where no section can begin.</summary>
    Nested,
}
