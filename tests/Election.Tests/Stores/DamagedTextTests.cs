using System.Net.Sockets;
using AspireElection.Migrations;
using AspireElection.Stores.Etcd;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Redis;

namespace AspireElection.Tests.Stores;

/// <summary>
/// Gives each parser truncated and random text. It must return a result, or throw its documented exception without the
/// password.
/// </summary>
[Suite(TestSuite.Slow)]
public sealed class DamagedTextTests
{
    private const string Secret = "hunter2";
    private const int Seeds = 1000;

    private static readonly string[] s_fragments =
    [
        ";", ",", "&", "?", "=", ":", "/", "@", "#", "%", "%zz", "%00", "[", "]", "(", ")", "'", "\"", "\\", "$", "$$",
        "$1", "--", "/*", "*/", "!", " ", "\t", "\r", "\n", "\0", "\uFEFF", "\uD83D", "é", "-1", "99999999999", Secret,
    ];

    [Theory]
    [InlineData($"BEGIN;\nCREATE ROLE r PASSWORD '{Secret}';\nSET NAMES 'UTF8';\nCOMMIT;\n\\unrestrict {Secret}")]
    [InlineData($"COPY t FROM stdin; -- rows\r\n{Secret}\r\n\\.\r\n/* /* a */ */ DO $x$ {Secret} $x$; SELECT E'\\''")]
    [InlineData($"-- migrate:up\nCREATE FUNCTION {Secret}() BEGIN ATOMIC SELECT $1; END\n-- migrate:down\nDROP t")]
    public void A_SQL_file_is_parsed_or_rejected(string valid) =>
        AssertParsesOrThrows<InvalidOperationException>(valid, text => SqlScript.Parse(new("1.sql", text)));

    [Theory]
    [InlineData($"postgres://shop:{Secret}@db:5432,[::1]:5433/shop?sslmode=require&connect_timeout=10")]
    [InlineData($"postgresql:///shop?host=/run/db&password={Secret}&connection_limit=5&channel_binding=require")]
    [InlineData($"host=db port=5432 password='{Secret}' dbname=shop sslmode=verify-full sslrootcert=missing.pem")]
    [InlineData($"Host=db:5432,db2;Password={Secret};SSL Mode=Require;Timeout=10;Options='-c search_path=shop'")]
    public void A_PostgreSQL_connection_string_is_parsed_or_rejected(string valid) =>
        AssertParsesOrThrows<ArgumentException>(
            valid, text => PostgresConnectionString.CreateDataSource(text, "the setting").Dispose());

    [Theory]
    [InlineData($"rediss://shop:{Secret}@cache:6380/2")]
    [InlineData($"redis://:{Secret}@[::1]")]
    [InlineData($"cache:6379,[::1]:6380,!/run/redis.sock,password={Secret},ssl=true,connectTimeout=200,version=7.0")]
    public void A_Redis_connection_string_is_parsed_or_rejected(string valid)
    {
        Assert.SkipUnless(Socket.OSSupportsUnixDomainSockets, "The client parses text after '!' as a Unix socket.");

        AssertParsesOrThrows<StoreUnavailableException>(
            valid, text => new RedisConnectionString(text, "the setting").CreateOptions());
    }

    [Theory]
    [InlineData($"https://shop:{Secret}@etcd-0:2379,https://[::1]")]
    [InlineData($"https://etcd-0,https://etcd-1:443;Username=shop;Password={Secret};CaFile=ca.pem")]
    public void An_etcd_connection_string_is_parsed_or_rejected(string valid) =>
        AssertParsesOrThrows<FormatException>(valid, text => EtcdOptions.Parse(text));

    private static void AssertParsesOrThrows<TException>(string valid, Action<string> parse)
    {
        parse(valid);
        var truncated = Enumerable.Range(0, valid.Length).SelectMany(cut => new[] { valid[..cut], valid[cut..] });
        var edited = Enumerable.Range(0, Seeds).Select(seed => Edit(valid, new Random(seed)));
        var noise = Enumerable.Range(0, Seeds / 10).Select(seed => new Random(seed).GetItems(s_fragments, seed % 20));
        foreach (var text in truncated.Concat(edited).Concat(noise.Select(parts => string.Concat(parts))))
        {
            var error = Record.Exception(() => parse(text));
            if (error is null)
                continue;

            var isDocumented = error.GetType() == typeof(TException);
            var showsPassword = error.ToString().Contains(Secret, StringComparison.OrdinalIgnoreCase);
            Assert.True(isDocumented && !showsPassword, $"'{text}' causes {error}");
        }
    }

    private static string Edit(string text, Random random)
    {
        for (var edits = random.Next(1, 4); edits > 0; edits--)
        {
            var start = random.Next(text.Length);
            var removed = Math.Min(random.Next(3), text.Length - start);
            text = text.Remove(start, removed).Insert(start, random.GetItems(s_fragments, 1)[0]);
        }

        return text;
    }
}
