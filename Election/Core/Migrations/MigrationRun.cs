namespace AspireElection.Migrations;

/// <summary>The input of one run of the <see cref="MigrationJob"/>.</summary>
/// <param name="Record">The record that was read under the migration lease.</param>
/// <param name="Request">The request to run all steps again, or null.</param>
/// <param name="Types">Reloads the database's types between the steps.</param>
internal sealed record MigrationRun(MigrationRecord Record, RepeatRequest? Request, TypeReloader Types);
