using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests that the rollback scripts of other tools have no statements, and that nothing else is lost.</summary>
public sealed class RollbackScriptTests
{
    private const string Allow = "-- aspire-election:allow annotation, rollback\n";
    private const string AllowName = "-- aspire-election:allow name\n";
    private const string AllowSection = "-- aspire-election:allow section\n";

    [Theory]
    [InlineData("-- +goose Up\nA;\n-- +goose Down\nDROP;", "A")]
    [InlineData($"\uFEFF{AllowSection}--+GOOSE UP\nA;\n\t--  +goose  down \nDROP INDEX CONCURRENTLY i; ROLLBACK", "A")]
    [InlineData("-- migrate:up\nA\n-- migrate:down transaction:false\nDROP", "A")]
    [InlineData("\uFEFF-- +migrate Down notransaction\nDROP\n-- +migrate Up\nA", "A")]
    [InlineData("-- migrate:up\nA;\n-- migrate:down (undo)\nDROP;\n-- migrate:up\nB;\n-- migrate:down", "AB")]
    [InlineData("A;\n-- +goose Down\nDO $$\n-- +goose Up\n$$; DROP", "A")]
    [InlineData("A '\n-- +goose Down\n'; B $f$\n-- migrate:down\n$f$; /*\n-- +migrate Down\n*/ C", "ABC")]
    [InlineData("A BEGIN ATOMIC\n-- +goose Down\nSELECT 1; END; B", "AB")]
    [InlineData("-- migrate:up\nA;\n-- Migrate: down-sample\nB;\n-- migrate:down\n-- migrate: up to 9\nDROP", "AB")]
    [InlineData($"{AllowSection}-- migrate:up\nA;\n-- migrate: down\nDROP", "A")]
    [InlineData($"{AllowSection}-- migrate: up\nA;\n-- migrate:\tdown\nDROP;\n-- migrate: up\nB", "AB")]
    [InlineData("-- migrate:up\nA;\n-- migrate: down to one row\nB", "AB")]
    [InlineData($"{Allow}A;\n-- migrate: down\nB", "AB")]
    [InlineData($"{Allow}A; -- +goose Down\nB;\n-- migrate:down is unused\n-- migrate:downtime\n-- Down\nC", "ABC")]
    public void Only_the_statements_of_a_down_section_are_omitted(string sql, string initials) =>
        Assert.All(["\n", "\r\n", "\r"], ending =>
        {
            var script = SqlScript.Parse(new SqlMigration("1.sql", sql.ReplaceLineEndings(ending)));
            Assert.Equal(initials, string.Concat(script.Statements.Select(statement => statement.Text[0])));
        });

    [Theory]
    [InlineData("1_orders.down.sql", 0)]
    [InlineData("1_orders.DOWN.SQL", 0)]
    [InlineData("U1.1__orders.sql", 0)]
    [InlineData("Undo.u01_1__drop_orders.sql", 0)]
    [InlineData("U1.10__users.sql", 1)]
    [InlineData("menu1.1__orders.sql", 1)]
    [InlineData("2_scale_down.sql", 1)]
    [InlineData("R__views.sql", 1)]
    public void A_rollback_file_has_no_statements_even_if_its_twin_was_applied_earlier(string name, int statements)
    {
        SqlMigration[] files = [new("V1.1__orders.sql", "SELECT 1"), new(name, $"{AllowName}SELECT 2")];

        var script = Assert.Single(SqlScript.ParsePending(files, isApplied: file => file != name));

        Assert.Equal(statements, script.Statements.Count);
        Assert.Equal(files[1], script.Migration);
    }

    [Theory]
    [InlineData("V1.sql", "U1.sql", true)]
    [InlineData("V1.sql", "U1__orders.sql", true)]
    [InlineData("V1.1__orders.sql", "Undo.U1_1.SQL", true)]
    [InlineData("V1.sql", "U2.sql", false)]
    [InlineData("V1.sql", "U1.1.sql", false)]
    [InlineData("V1.sql", "U1_users.sql", false)]
    [InlineData("V1.sql", "menu1.sql", false)]
    [InlineData("V1__orders.sql", "V2__orders.u1.sql", false)]
    public void A_Flyway_rollback_file_needs_no_description(string applied, string pending, bool isRollback)
    {
        SqlMigration[] files = [new(applied, "SELECT 1"), new(pending, $"{AllowName}SELECT 2")];

        var script = Assert.Single(SqlScript.ParsePending(files, isApplied: file => file == applied));

        Assert.Equal(isRollback, script.IsRollback);
    }
}
