using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests that a wrong separator in a URL does not lose TLS, and that harmless forms work.</summary>
public sealed class MistypedUrlTests
{
    private static readonly char[] s_separators = ['?', '&', ';', ','];

    private static readonly string[] s_tls =
        ["sslmode=require", "sslmode=verify-full", "ssl=true", "sslrootcert=system"];

    private static readonly string[] s_otherParameters =
    [
        "pgbouncer=true", "schema=public", "application_name=shop", "connect_timeout=10", "keepalives=1",
        "options=-c%20search_path=sales", "target_session_attrs=read-write", "sslcert=client.pem", "user=shop",
    ];

    [Theory]
    [InlineData("pgbouncer=true?sslmode=verify-full")]
    [InlineData("schema=public;sslmode=require")]
    [InlineData("application_name=shop,sslmode=require")]
    [InlineData("pgbouncer=true; SSL Mode=Require")]
    [InlineData("schema=public?connect_timeout=300")]
    public void A_URL_with_a_wrong_separator_between_parameters_is_invalid(string query)
    {
        Assert.False(PostgresConnectionString.TryRead($"postgres://u:p@h/db?{query}", out _, out var problem));
        Assert.Contains("separated by &; expected", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("options=project=shop", "Options", "project=shop")]
    [InlineData("options=-c%20search_path=sales,public", "Options", "-c search_path=sales,public")]
    [InlineData("options=-c search_path=a,b -c work_mem=1MB", "Options", "-c search_path=a,b -c work_mem=1MB")]
    [InlineData("schema=sales,public", "Search Path", "sales,public")]
    [InlineData("schema=public%3Fconnect_timeout%3D300", "Search Path", "public?connect_timeout=300")]
    [InlineData("password=a;b=c?d==", "Password", "a;b=c?d==")]
    [InlineData("sslpassword=a,b=c", "SSL Password", "a,b=c")]
    public void A_value_may_have_a_separator_or_an_equals_sign_that_starts_no_parameter(
        string query, string setting, string value)
    {
        var settings = Read($"postgres://u@h/db?{query}&sslmode=verify-full");

        Assert.Equal(value, settings?[setting]);
        Assert.Equal(SslMode.VerifyFull, settings?.SslMode);
    }

    [Fact]
    public async Task A_URL_with_one_wrong_separator_is_rejected_keeps_its_TLS_or_names_a_database_that_is_not_created()
    {
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var url = CreateUrl(random);
            var intended = Read(url)!;
            Assert.InRange(intended.SslMode, SslMode.Require, SslMode.VerifyFull);

            var mistyped = ReplaceSeparator(url, random);
            var settings = Read(mistyped);
            if (settings is null || settings.SslMode == intended.SslMode)
                continue;

            var isRefused = settings.Database != intended.Database && await IsCreationRefusedAsync(settings);
            Assert.True(isRefused, $"Seed {seed} loses the TLS of {mistyped}");
        }
    }

    private static string CreateUrl(Random random)
    {
        var others = s_otherParameters.Where(_ => random.Next(4) == 0);
        string[] parameters = [random.GetItems(s_tls, 1)[0], .. others];
        random.Shuffle(parameters);
        var server = random.GetItems(["localhost", "127.0.0.1:5432", "[::1]:5432,localhost:5433"], 1)[0];
        var path = random.GetItems(["/shop", "/shop", "/", ""], 1)[0];
        return $"postgres://shop:secret@{server}{path}?{string.Join('&', parameters)}";
    }

    private static string ReplaceSeparator(string url, Random random)
    {
        var positions = Enumerable.Range(0, url.Length).Where(index => url[index] is '?' or '&').ToArray();
        var position = random.GetItems(positions, 1)[0];
        var wrong = random.GetItems(Array.FindAll(s_separators, separator => separator != url[position]), 1)[0];
        return $"{url[..position]}{wrong}{url[(position + 1)..]}";
    }

    private static async Task<bool> IsCreationRefusedAsync(NpgsqlConnectionStringBuilder settings)
    {
        await using var source = NpgsqlDataSource.Create(settings);
        // The canceled token ends an attempt to create the database before it connects.
        var error = await Record.ExceptionAsync(() => MissingDatabase.CreateAsync(source, new(canceled: true)));
        return error is StoreUnavailableException && error.Message.Contains("is not created", StringComparison.Ordinal);
    }

    private static NpgsqlConnectionStringBuilder? Read(string url) =>
        PostgresConnectionString.TryRead(url, out var converted, out _) ? new(converted) : null;
}
