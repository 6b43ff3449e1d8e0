using AspireElection.FaultNodes;
using AspireElection.Tests.Faults.Harness;
using Microsoft.Data.SqlClient;

namespace AspireElection.Tests.Sql;

/// <summary>
/// Lets SqlClient parse the connection settings of the suite <c>sqlserver</c>, which runs only if it has a server.
/// </summary>
public sealed class SqlServerSettingsTests
{
    [Fact]
    public void SqlClient_accepts_the_settings_of_a_limited_pool()
    {
        var parsed = new SqlConnectionStringBuilder(new SqlServerDatabase().PoolSettings("orders", size: 2));

        Assert.Equal(2, parsed.MaxPoolSize);
        Assert.Equal("orders", parsed.ApplicationName);
    }

    [Theory]
    [InlineData(Variables.SqlStore + "=")]
    [InlineData(Variables.Register + "=sql:")]
    public async Task SqlClient_accepts_the_connection_strings_of_the_fault_tests(string prefix)
    {
        await using var testbed = new SqlServerTestbed();
        var variable = testbed.Variables(port: 1433).Single(v => v.StartsWith(prefix, StringComparison.Ordinal));

        await using var connection = SqlLocation.Parse(variable[prefix.Length..]).CreateConnection();

        Assert.StartsWith("tcp:127.0.0.1,", Assert.IsType<SqlConnection>(connection).DataSource);
    }
}
