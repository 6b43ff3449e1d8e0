namespace AspireElection.Migrations;

/// <summary>
/// A check that a SQL file can override. Its marker has the member's name in kebab case, so the names must not change.
/// </summary>
internal enum SqlCheck
{
    Annotation,
    Rollback,
    Callback,
    Baseline,
    Condition,
    Placeholder,
    Late,
    Copy,
    OtherHistory,
    TransactionState,
    Parameter,
    SkippedWord,
    Name,
    Section,
}
