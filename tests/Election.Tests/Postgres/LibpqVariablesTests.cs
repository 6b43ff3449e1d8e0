using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests how libpq's TLS environment variables affect a connection string.</summary>
public sealed class LibpqVariablesTests
{
    [Theory]
    [InlineData("postgres://h/db", "PGSSLMODE=require", "sslmode=require")]
    [InlineData("host=h dbname=db", "PGSSLMODE=verify-full", "sslmode=verify-full")]
    [InlineData("postgres://h/db", "PGSSLMODE=disable PGREQUIRESSL=1", "sslmode=disable")]
    [InlineData("postgres://h/db", "PGSSLMODE= PGREQUIRESSL=1", "sslmode=require")]
    [InlineData("postgres://h/db", "PGSSLMODE= PGREQUIRESSL=0", "")]
    [InlineData("postgres://h/db", "PGCHANNELBINDING=require", "channel_binding=require")]
    [InlineData("postgres://h/db", "PGSSLROOTCERT=system", "sslmode=verify-full")]
    [InlineData("postgres://h/db?ssl=true", "PGSSLMODE=disable", "sslmode=require")]
    [InlineData("postgres://h/db?sslrootcert=ca.pem", "PGSSLMODE=require", "sslmode=verify-ca&sslrootcert=ca.pem")]
    public void A_variable_has_the_effect_of_its_parameter(string text, string variables, string query)
    {
        var expected = new NpgsqlConnectionStringBuilder(Read($"postgres://h/db?{query}", ""));

        Assert.Equal(expected, new NpgsqlConnectionStringBuilder(Read(text, variables)));
    }

    [Fact]
    public void The_mode_applies_to_a_libpq_string_that_has_only_a_host() => Assert.Equal(
        SslMode.VerifyFull, new NpgsqlConnectionStringBuilder(Read("host=db", "PGSSLMODE=verify-full")).SslMode);

    [Theory]
    [InlineData("Host=h;Database=db", "PGSSLMODE=require PGCHANNELBINDING=require PGSSLCERTMODE=require")]
    [InlineData("postgres://h/db?sslmode=verify-full", "PGSSLMODE=disable")]
    [InlineData("postgres://h/db?sslmode=disable", "PGSSLMODE=invalid PGSSLROOTCERT=system PGSSLCERTMODE=require")]
    [InlineData("postgres://h/db?channel_binding=disable", "PGCHANNELBINDING=require")]
    [InlineData("postgres://h/db?sslmode=require&sslrootcert=ca.pem", "PGSSLROOTCERT=system")]
    [InlineData("postgres://h/db", "PGSSLCRL=revoked.pem PGSSLMINPROTOCOLVERSION=TLSv1.2 PGSSLCERTMODE=allow")]
    [InlineData("postgres:///db?host=/run/postgresql", "PGSSLMODE=require")]
    public void A_variable_that_does_not_apply_changes_nothing(string text, string variables) =>
        Assert.Equal(Read(text, ""), Read(text, variables));

    [Theory]
    [InlineData("PGSSLMODE=required", "PGSSLMODE, which is 'required'; set it to one of disable, allow")]
    [InlineData("PGCHANNELBINDING=yes", "PGCHANNELBINDING, which is 'yes'; set it to one of disable, prefer")]
    [InlineData("PGSSLMODE=verify-full PGSSLCRL=revoked.pem", "PGSSLCRL, which Npgsql cannot enforce")]
    [InlineData("PGSSLMODE=verify-full PGSSLCRLDIR=revoked", "PGSSLCRLDIR, which Npgsql cannot enforce")]
    [InlineData("PGSSLMINPROTOCOLVERSION=TLSv1.3", "PGSSLMINPROTOCOLVERSION, which Npgsql cannot enforce")]
    [InlineData("PGSSLCERTMODE=require", "PGSSLCERTMODE, which Npgsql cannot enforce")]
    public void A_variable_that_cannot_be_honored_is_refused_by_its_name(string variables, string expected)
    {
        Assert.False(PostgresConnectionString.TryRead("postgres://u:secret@h", out _, out var why, Parse(variables)));

        Assert.Contains(expected, why);
        Assert.DoesNotContain("secret", why);
    }

    private static string Read(string text, string variables)
    {
        Assert.True(PostgresConnectionString.TryRead(text, out var converted, out var why, Parse(variables)), why);
        return converted;
    }

    private static LibpqVariables Parse(string variables) => new(variables
        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(variable => variable.Split('='))
        .ToDictionary(pair => pair[0], string? (pair) => pair[1])
        .GetValueOrDefault);
}
