namespace AspireElection.Tests.Sql;

[Collection<SqlOnSqlServer>, Suite(TestSuite.SqlServer)]
public sealed class SqlServerStoreTests(SqlServerDatabase database) : SharedPoolStoreTests(database)
{
    [Fact]
    public async Task A_trigger_that_changes_rows_does_not_make_a_failed_conditional_write_look_successful()
    {
        var records = OpenAdapter(string.Empty);
        Assert.NotNull(await records.WriteAsync("key", "first", null, TestCancellation));
        await Database.QueryAsync($"CREATE TABLE {Table}_audit (n int)");
        await Database.QueryAsync(
            $"CREATE TRIGGER {Table}_trigger ON {Table} AFTER INSERT, UPDATE AS INSERT INTO {Table}_audit VALUES (1)");

        Assert.Null(await records.WriteAsync("key", "second", "another version", TestCancellation));
        Assert.Null(await records.WriteAsync("key", "second", null, TestCancellation));
    }
}
