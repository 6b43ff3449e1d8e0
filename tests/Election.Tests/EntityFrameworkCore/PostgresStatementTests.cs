using AspireElection.Migrations;

namespace AspireElection.Tests.EntityFrameworkCore;

public sealed class PostgresStatementTests
{
    [Theory]
    [InlineData("SET LOCAL lock_timeout = '20s'", true)]
    [InlineData("-- it's slow; wait\n set\tlock_timeout = 0; /* a /* b */ ; c */ RESET role;", true)]
    [InlineData(@"SET app.note = 'a;b'; SET app.other = E'it\'s; fine'; SET app.third = $x$ $$; y $x$", true)]
    [InlineData("SET lock_timeout = 0; UPDATE prices SET amount = 1", false)]
    [InlineData("SET a.b = 1 -- it's\n; UPDATE prices SET code = 'x'", false)]
    [InlineData(@"SET a.b = '\'; UPDATE prices SET code = ''", false)]
    [InlineData("/* a */ DO $$ BEGIN SET a.b = 1; END $$ /* b */", false)]
    public void SQL_has_only_settings_if_each_statement_is_one(string sql, bool expected) =>
        Assert.Equal(expected, PostgresStatements.HasOnlySettings(sql));
}
