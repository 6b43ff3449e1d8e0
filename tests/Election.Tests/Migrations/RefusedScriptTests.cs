using System.Text.RegularExpressions;
using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests which texts and names of SQL files are refused, and that the marker overrides each refusal.</summary>
public sealed class RefusedScriptTests
{
    private const string Changeset = "--liquibase formatted sql\n--changeset shop:1";

    [Theory]
    [InlineData("A;\n-- DOWN\nB;", 2)]
    [InlineData("A;\n\n-- ===== Rollback script =====\n-- Drop the table\nB;", 3)]
    [InlineData("A;\n/* down */\nB;", 2)]
    [InlineData("-- Down\nB;\n-- Up\nA;", 1)]
    [InlineData("A;\n---- create above / drop below ----\n-- DROP INDEX i;\nB;", 2)]
    [InlineData("-- // notes\nA;\n-- //@UNDO\nB;", 3)]
    [InlineData("-- !Ups\nA;\n-- !Downs\nB;", 3)]
    [InlineData("# --- !Ups\nA;\n# --- !Downs\nB;", 3)]
    [InlineData("-- Up Migration\nA;\n-- Down Migration of the notes\nB;", 3)]
    [InlineData("A;\n-- Rollback: remove the notes\nB;", 2)]
    [InlineData("-- UP\nA;\n-- DOWN for the notes\nB;", 3)]
    [InlineData("-- +goose Up\nA;\n-- goose Down\nB;", 3)]
    [InlineData("-- +goose Up\nA;\n-- +gosse Down\nB;", 3)]
    [InlineData("-- +goose Up\nA;\n-- +goose Up\nB;", 3)]
    [InlineData("-- +migrate Up\nA;\n--+ migrate Down\nB;", 3)]
    [InlineData("-- +migrate Up\nA;\n-- +migrate Up\nDROP TABLE a;", 3)]
    [InlineData("A;\n-- migrate: down\nB;", 2)]
    [InlineData("-- migrate:up\nA;\n-- migrate down\nB;\n-- migrate:up\nC;\n-- migrate:down\nD;", 3)]
    public void A_comment_that_may_begin_a_rollback_is_refused_if_statements_follow(string sql, int line) =>
        AssertRefused("rollback", line, new SqlMigration("1.sql", sql));

    [Theory]
    [InlineData("-- +goose Up\nA;\n-- +goose Dwon\nB;", 3)]
    [InlineData("-- +goose Down\nB;\n-- +goose Upp\nA;", 3)]
    [InlineData("-- migrate:up\nA;\n-- migrate: dwon\nB;", 3)]
    [InlineData("A;\n-- migrate:down (undo)\nB;", 2)]
    [InlineData("A; -- +migrate Down\nB;", 1)]
    [InlineData("-- aspire-election:alow late\nA;", 1)]
    public void An_unknown_or_misplaced_annotation_is_refused(string sql, int line) =>
        AssertRefused("annotation", line, new SqlMigration("1.sql", sql));

    [Theory]
    [InlineData("-- migrate: up\nA;\n-- migrate:down is not needed\nB;", 1)]
    [InlineData("-- migrate:up\nA;\n-- migrate: down\nB;", 3)]
    [InlineData("-- migrate:up\nA;\n-- MIGRATE:DOWN\n-- drop it\nB;", 3)]
    [InlineData("-- +goose Up\nA;\n-- +goose Down is not needed\nB;", 3)]
    [InlineData("-- +migrate Up\nA;\n  -- +migrate Down\nB;", 3)]
    public void A_marker_that_its_tool_does_not_accept_skips_nothing(string sql, int line) =>
        AssertRefused("section", line, new SqlMigration("1.sql", sql));

    [Theory]
    [InlineData($"{Changeset} ignore:true\nA;", 2)]
    [InlineData($"{Changeset} dbms:h2,mysql\nA;", 2)]
    [InlineData($"{Changeset} dbms:!postgresql\nA;", 2)]
    [InlineData($"{Changeset} runAlways:false context:\"test or demo\"\nA;", 2)]
    [InlineData($"{Changeset} labels:demo\nA;", 2)]
    [InlineData($"{Changeset}\n--preconditions onFail:MARK_RAN\n--precondition-table-exists table:t\nA;", 4)]
    [InlineData($"{Changeset}\nA (\n--ignoreLines:1\nb\n);", 4)]
    public void A_Liquibase_condition_is_refused(string sql, int line) =>
        AssertRefused("condition", line, new SqlMigration("1.sql", sql));

    [Theory]
    [InlineData("V1__a.sql", "A;\nB 'https://${host}/shop';")]
    [InlineData("R__a.sql", "COPY t FROM stdin;\n${owner}\n\\.\n")]
    [InlineData("1.sql", "-- +goose ENVSUB ON\nA 'x$SECRET';")]
    [InlineData("1.sql", "DO $$ -- +goose ENVSUB ON\nA '${SECRET:-hunter2} x'; $$;")]
    [InlineData("1.sql", "--changeset shop:1\nA 'x ${host}';")]
    [InlineData("1.sql", "A;\nCREATE ROLE r PASSWORD '$Password$';")]
    [InlineData("1.sql", "DO $$ BEGIN\nCREATE ROLE r PASSWORD '{{Password}}'; END $$;")]
    [InlineData("1.sql", "A;\nCREATE ROLE r PASSWORD '${password}';")]
    [InlineData("1.sql", "A;\nCREATE ROLE r PASSWORD '{{ .password }}';")]
    [InlineData("1.sql", "A;\nCREATE SCHEMA \"$Schema$\";")]
    public void A_placeholder_is_refused(string name, string sql) =>
        Assert.DoesNotContain("hunter2", AssertRefused("placeholder", 2, new(name, sql)), StringComparison.Ordinal);

    [Theory]
    [InlineData("1.sql", "A;\n-- DOWN\n-- DROP TABLE a;")]
    [InlineData("1.sql", "BEGIN;\nA;\n-- Rollback\n-- DROP TABLE a;\nCOMMIT;")]
    [InlineData("1.sql", "-- Rollback:\n--   DROP TABLE a;\nA;\n-- Rollback: DROP TABLE b;\nB;")]
    [InlineData("1.sql", "-- Rollback: not needed\nA;\n-- Scale down\nB; -- down\n-- Undo the last change\nC;")]
    [InlineData("1.sql", "INSERT INTO moves VALUES\n-- up\n(1),\n-- down\n(2);\nB;")]
    [InlineData("1.sql", "-- Migrate: old rows\n-- + migrate the rest\nA;")]
    [InlineData("1.sql", "-- +migrate Up\nA;\n-- Undo\nB;\n-- +migrate Down\nC;")]
    [InlineData("1.sql", "-- +migrate Up\nA;\n-- +migrate Up\nB;\n-- +migrate Down\nC '{{Name}}';")]
    [InlineData("1.sql", "--+goose NO TRANSACTION\n--+goose Up\n--+goose StatementBegin\nA;\n-- +goose statementend")]
    [InlineData("1.sql", "-- +goose ENVSUB ON\nA;\n-- +goose ENVSUB OFF\nB 'costs $USD';")]
    [InlineData("1.sql", $"{Changeset} dbms:h2,postgresql ignore:false\nA;\n--rollback DROP TABLE a;\nB;")]
    [InlineData("1.sql", $"{Changeset} dbms:!h2 runOnChange:true\nA;")]
    [InlineData("1.sql", "A 'Hello ${name}', 'Hello {{name}}', '{\"to\": \"{{name}}\"}', '{{1}}', '{{a}}'::text[];")]
    [InlineData("1.sql", "SELECT replace(body, '{{name}}', name), $Body$ text $Body$;")]
    [InlineData("V1__a.sql", "-- ${flyway:timestamp}\nA (\n-- ${old}\n$j${\"a\": 1}$j$, $${}$$);")]
    [InlineData("1.sql", "-- undo migration #35\nSELECT '$sha256$' || hash;")]
    [InlineData("1.sql", "-- +migrate Up\nCREATE TABLE a ();\n-- +migrate Up\nCREATE TABLE b ();")]
    [InlineData("1.sql", "-- migrate: up\nA;\n-- migrate: down\n-- nothing to undo\n")]
    [InlineData("createSchema.sql", "A;")]
    [InlineData("beforeOrders.sql", "A;")]
    [InlineData("B2B__orders.sql", "A;")]
    [InlineData("afterMigrate.sql", "-- nothing yet")]
    public void A_correct_file_that_resembles_a_refused_one_is_accepted(string name, string sql) =>
        Assert.Single(Parse(new SqlMigration(name, sql)));

    [Theory]
    [InlineData("rollback", "3.undo.sql", "3.do.sql")]
    [InlineData("rollback", "3_rollback.sql", "003_2024_prices.sql")]
    [InlineData("rollback", "3.undo.drop-notes.sql", "3.do.notes.sql")]
    [InlineData("rollback", "V3.1__NotesDown.sql", "V3_1__Notes.sql")]
    [InlineData("rollback", "3_revert_notes.sql", "3_notes.sql")]
    [InlineData("rollback", "undo_3.sql", "3_notes.sql")]
    [InlineData("rollback", "down.sql", "up.sql")]
    [InlineData("callback", "beforeClean.sql", "V1__a.sql")]
    [InlineData("callback", "Callbacks.afterEachMigrateError__log.sql", "V1__a.sql")]
    [InlineData("callback", "createSchema.sql", "V1__a.sql")]
    [InlineData("baseline", "B2.1__all.sql", "V1__a.sql")]
    [InlineData("condition", "2_users.ENV.TEST.sql", "1_a.sql")]
    [InlineData("name", "reset_test_data.sql", "V1__a.sql")]
    [InlineData("name", "_V3__drop_note.sql", "V1__a.sql")]
    [InlineData("name", "V3_drop_note.sql", "Scripts.V1__a.sql")]
    [InlineData("name", "v2__b.sql", "V1__a.sql")]
    [InlineData("name", "seed.sql", "1_a.up.sql")]
    [InlineData("name", "2_b_REMOTE_4711.sql", "2_b.sql")]
    public void A_file_that_its_tool_does_not_run_as_a_migration_is_refused(string check, string name, string other) =>
        AssertRefused(check, line: null, new SqlMigration(name, "B;"), new SqlMigration(other, "A;"));

    [Theory]
    [InlineData("4_rollback.sql", "3_notes.sql")]
    [InlineData("3_dropdown.sql", "3_notes.sql")]
    [InlineData("3_undo_history.sql", "3_notes.sql")]
    [InlineData("3_scale_down.sql", "3_scale_down.down.sql")]
    [InlineData("V3__scale_down.sql", "U3__scale_down.sql")]
    [InlineData("V3__scale_down.sql", "V3.1__notes.sql")]
    [InlineData("2026_01_15_scale_down.sql", "2026_01_14_notes.sql")]
    public void A_migration_may_have_the_word_for_a_rollback_in_its_name(string name, string other) =>
        Assert.Single(Parse(new SqlMigration(name, "B;"), new SqlMigration(other, "A;"))[0].Statements);

    [Theory]
    [InlineData("V2.sql", "V1__a.sql")]
    [InlineData("Scripts.R__views.sql", "Scripts.V1__a.sql")]
    [InlineData("reset_test_data.sql", "0001_a.sql")]
    [InlineData("002.sales.up.sql", "001_sales.up.sql")]
    [InlineData("2_add_backup_1.sql", "1_a.sql")]
    public void A_name_that_the_tool_of_its_folder_runs_is_accepted(string name, string other) =>
        Assert.Single(Parse(new SqlMigration(name, "B;"), new SqlMigration(other, "A;"))[0].Statements);

    [Theory]
    [InlineData("shouldExecute=false", "A;", true)]
    [InlineData("encoding=UTF-8\r\nshouldExecute = ${env}==test\r\n", "A;", true)]
    [InlineData("#shouldExecute=false\nexecuteInTransaction=false", "A;", false)]
    [InlineData("shouldExecute=true\r\nplaceholderReplacement=false\r\n", "A '${name}';", false)]
    public void The_settings_beside_a_Flyway_script_are_read(string settings, string sql, bool isRefused)
    {
        using var folder = new LockFolder();
        File.WriteAllText(Path.Combine(folder.Path, "V1__a.sql"), sql);
        File.WriteAllText(Path.Combine(folder.Path, "V1__a.sql.conf"), settings);

        var file = Assert.Single(SqlMigration.InFolder(folder.Path));

        Assert.Equal(new SqlMigration("V1__a.sql", sql), file);
        if (isRefused)
            AssertRefused("condition", line: null, file);
        else
            Assert.Single(Parse(file));
    }

    [Theory]
    [InlineData("-- aspire-election:allow rollback, Placeholder\r\n", "")]
    [InlineData("--aspire-election: allow rollback\n", "-- aspire-election:allow placeholder")]
    public void Markers_can_name_several_checks_and_keep_the_checksum(string before, string after)
    {
        var file = new SqlMigration("1.sql", "A '$Name$';\n-- Down\nB;\n");
        var marked = file with { Sql = before + file.Sql + after };

        Assert.Equal(2, Parse(marked)[0].Statements.Count);
        Assert.Equal(file.Checksum, marked.Checksum);
    }

    [Theory]
    [InlineData("-- aspire-election:allow late, all", "1.sql: line 2: the marker names the unknown check 'all'")]
    [InlineData("-- aspire-election:allow", "1.sql: line 2: the marker names the unknown check ''")]
    [InlineData("-- aspire-election:allow rollback", "1.sql: line 1: this line has a placeholder")]
    public void A_marker_overrides_only_a_check_that_it_names(string marker, string error) =>
        Assert.StartsWith(
            error, ErrorOf(new SqlMigration("1.sql", $"A '$Name$';\n{marker}")), StringComparison.Ordinal);

    /// <summary>Asserts that the file is refused only while it is pending and lacks the line from the error.</summary>
    private static string AssertRefused(string check, int? line, SqlMigration file, params SqlMigration[] others)
    {
        var error = ErrorOf([file, .. others]);
        var marker = Regex.Match(error, "-- aspire-election:allow [a-z]+").Value;
        var marked = file with { Sql = $"{marker}\n{file.Sql}" };

        var place = line is null ? file.File : $"{file.File}: line {line}";
        Assert.StartsWith($"{place}: ", error, StringComparison.Ordinal);
        Assert.Equal($"-- aspire-election:allow {check}", marker);
        Assert.False(Parse([marked, .. others])[0].IsRollback);
        Assert.Equal(file.Checksum, marked.Checksum);
        Assert.Empty(SqlScript.ParsePending([file, .. others], isApplied: _ => true));
        return error;
    }

    private static string ErrorOf(params SqlMigration[] files) =>
        Assert.Throws<InvalidOperationException>(() => Parse(files)).Message;

    private static List<SqlScript> Parse(params SqlMigration[] files) =>
        SqlScript.ParsePending(files, isApplied: _ => false);
}
