namespace AspireElection.Migrations;

/// <summary>The input of one run of the <see cref="MigrationJob"/>.</summary>
/// <param name="Record">The record that was read under the migration lease.</param>
/// <param name="RepeatsAll">Whether versioned steps that have succeeded run again.</param>
/// <param name="Types">Reloads the database's types between the steps.</param>
internal sealed record MigrationRun(MigrationRecord Record, bool RepeatsAll, TypeReloader Types);
