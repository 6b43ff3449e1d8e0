using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Checks that the text of a SQL file does here what it does in the tool that it was written for.</summary>
internal static class ScriptChecks
{
    public static void Run(SqlMigration file, ScriptLayout layout)
    {
        Annotations.ThrowIfUnknown(file, layout.Comments);
        SectionMarkers.ThrowIfDoubtful(file, layout.Comments);
        if (!layout.HasStatements)
            return;

        new RollbackComments(file, layout).ThrowIfAny();
        Conditions.ThrowIfAny(file, layout.Comments);
        new Placeholders(file, layout).ThrowIfAny();
    }
}
