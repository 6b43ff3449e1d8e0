using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests the parsing of PostgreSQL URIs, libpq keyword strings and Npgsql connection strings.</summary>
public sealed class ConnectionStringTests
{
    [Theory]
    [InlineData("postgres://u:p%40s%2Fs@db.example:6543/my%20db?sslmode=verify-full&application_name=x")]
    [InlineData("postgresql://u:p%40s%2Fs@db.example:6543/my%20db?sslmode=verify-full&application_name=x")]
    [InlineData(
        "host=db.example port=6543 user=u password='p@s/s' dbname='my db' sslmode=verify-full application_name=x")]
    [InlineData(
        @"host = db.example port=6543 user=u password=p@s/s dbname=my\ db sslmode=verify-full application_name=x")]
    [InlineData(
        "Host=db.example;Port=6543;Username=u;Password=p@s/s;Database=my db;SSL Mode=VerifyFull;Application Name=x")]
    public void All_PostgreSQL_connection_string_formats_produce_the_same_settings(string text)
    {
        var settings = new NpgsqlConnectionStringBuilder(Read(text));
        Assert.Equal("db.example", settings.Host);
        Assert.Equal(6543, settings.Port);
        Assert.Equal("u", settings.Username);
        Assert.Equal("p@s/s", settings.Password);
        Assert.Equal("my db", settings.Database);
        Assert.Equal(SslMode.VerifyFull, settings.SslMode);
        Assert.Equal("x", settings.ApplicationName);
    }

    [Theory]
    [InlineData("postgres://[::1]:6543/db", "::1", 6543)]
    [InlineData("postgres://h/db", "h", 5432)]
    [InlineData("postgres://h", "h", 5432)]
    [InlineData("postgresql:///db?host=/var/run/postgresql", "/var/run/postgresql", 5432)]
    [InlineData("postgres://a:1,b:2/db", "a:1,b:2", 5432)]
    [InlineData("postgres://[::1]:1,b/db", "[::1]:1,b", 5432)]
    [InlineData("host=a,b port=1,2", "a:1,b:2", 5432)]
    [InlineData(" postgres://u:p@ss@h/db\r\n", "h", 5432)]
    [InlineData("host=h", "h", 5432)]
    [InlineData("Host=h;User ID=u", "h", 5432)]
    public void The_host_and_port_are_parsed_from_each_PostgreSQL_connection_string_format(
        string text, string host, int port)
    {
        var settings = new NpgsqlConnectionStringBuilder(Read(text));
        Assert.Equal(host, settings.Host);
        Assert.Equal(port, settings.Port);
    }

    // Hosting providers and libpq tools add TLS and keep-alive parameters like these to connection strings.
    [Theory]
    [InlineData(
        "postgres://u@h/db?sslmode=require&channel_binding=require&gssencmode=disable" +
        "&sslnegotiation=direct&keepalives=1&keepalives_idle=30")]
    [InlineData(
        "keepalives=1 keepalives_interval=10 keepalives_count=3 tcp_user_timeout=5000 host=h user=u dbname=db " +
        "sslmode=require channel_binding=require gssencmode=disable sslnegotiation=direct")]
    public void Libpq_parameters_are_translated_and_keep_alive_parameters_are_ignored(string text)
    {
        var settings = new NpgsqlConnectionStringBuilder(Read(text));
        Assert.Equal("h", settings.Host);
        Assert.Equal("db", settings.Database);
        Assert.InRange(settings.SslMode, SslMode.Require, SslMode.VerifyCA);
        Assert.Equal(ChannelBinding.Require, settings.ChannelBinding);
        Assert.Equal(GssEncryptionMode.Disable, settings.GssEncryptionMode);
        Assert.Equal(SslNegotiation.Direct, settings.SslNegotiation);
    }

    [Theory]
    [InlineData("password='it''s'")]
    [InlineData(@"host=h password='it\'s; Host=x'")]
    public void A_quoted_password_keeps_its_special_characters(string text)
    {
        var parsed = Read(text);
        Assert.Equal(text.StartsWith("host", StringComparison.Ordinal) ? "it's; Host=x" : null,
            parsed is null ? null : new NpgsqlConnectionStringBuilder(parsed).Password);
    }

    [Theory]
    [InlineData("schema=shop", "Search Path=shop")]
    [InlineData("pgbouncer=true", "")]
    [InlineData("connection_limit=5", "Maximum Pool Size=5")]
    [InlineData("sslmode=no-verify", "SSL Mode=Require")]
    public void URL_parameters_of_other_PostgreSQL_clients_are_mapped_to_their_Npgsql_equivalents(
        string parameter, string equivalent) => Assert.Equal(
        new NpgsqlConnectionStringBuilder($"Username=u;Password=p;Host=h;Database=db;{equivalent}").ConnectionString,
        Read($"postgres://u:p@h/db?{parameter}"));

    [Theory]
    [InlineData("Host=db;")]
    [InlineData("Host=db")]
    [InlineData("host=db;username=u")]
    [InlineData("Host=a, b;Password=x y=z")]
    [InlineData("Host=/run/my sockets;Username=me@example")]
    [InlineData("Host=@abstract")]
    [InlineData("Host=[::1]:1,[::1],fe80::1%1;Application Name=env=test")]
    [InlineData("Password=postgres://x;Host=::1")]
    [InlineData("Host=db;SSL Mode=Require;Root Certificate=ca.pem;Options=-c search_path=shop")]
    public void A_string_that_Npgsql_accepts_is_passed_on_unchanged_and_is_not_masked(string text)
    {
        Assert.Equal(text, Read(text));
        Assert.False(PostgresAddress.IsDoubtful(new(text)));
    }

    [Theory]
    [InlineData("sslmode=prefer&ssl=true", SslMode.Require, null)]
    [InlineData("ssl=true", SslMode.Require, null)]
    [InlineData("sslmode=require&sslrootcert=ca.pem", SslMode.VerifyCA, "ca.pem")]
    [InlineData("sslrootcert=ca.pem&ssl=true", SslMode.VerifyCA, "ca.pem")]
    [InlineData("sslmode=verify-full&sslrootcert=ca.pem&ssl=true", SslMode.VerifyFull, "ca.pem")]
    [InlineData("sslrootcert=system", SslMode.VerifyFull, null)]
    [InlineData("sslmode=require&sslrootcert=system", SslMode.VerifyFull, null)]
    public void TLS_is_at_least_as_strict_as_in_libpq(string query, SslMode mode, string? root)
    {
        var settings = new NpgsqlConnectionStringBuilder(Read($"postgres://h/db?{query}"));

        Assert.InRange(settings.SslMode, mode, SslMode.VerifyFull);
        Assert.Equal(root, settings.RootCertificate);
    }

    [Theory]
    [InlineData("postgres://u:p@h:0/db")]
    [InlineData("postgres://u:p@h:99999/db")]
    [InlineData("postgres://u:p%4@h/db")]
    [InlineData("postgres://u:p@h/db?colour=red")]
    [InlineData("postgres://u:p@h/db?sslcrl=revoked.pem")]
    [InlineData("postgres://u:p@h/db?channel_binding=perhaps")]
    [InlineData("postgres://u:p@/db")]
    [InlineData("mysql://u:p@h/db")]
    [InlineData("dbname=x user=y")]
    [InlineData("postgres://h/db?sslmode=")]
    [InlineData("hello")]
    public void An_invalid_connection_string_is_rejected(string text) => Assert.Null(Read(text));

    private static string? Read(string text) =>
        PostgresConnectionString.TryRead(text, out var converted, out _) ? converted : null;
}
