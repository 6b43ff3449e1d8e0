using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Compares the checksums of streamed files with the definition, which databases have stored.</summary>
public sealed partial class SqlChecksumTests
{
    private const RegexOptions Options =
        RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    private static readonly string[] s_fragments =
    [
        "\n", "\n", "\n", "\r\n", "\r", "\f", "\u0085", "\u2028", "\u2029", "\uFEFF", " ", "\t", "--", "-- ",
        "SELECT 1;", "INSERT INTO towns VALUES ('Köln')", "😀", "\uD83D", "\uDE00", "\uFFFD", new(' ', 40),
        SqlScript.Marker, $"{SqlScript.Marker}\n", $"{SqlScript.Marker}\r\n", "-- aspire-elec", "tion:allow",
        "tion:not-renamed\n", "aspire-election:", "-- aspire-election:not-renamed", "--ASPIRE-election: not-renamed \n",
        "-- aspire-election:allow", "-- aspire-election:allow late, Copy\n", " copy",
    ];

    private static readonly Encoding[] s_encodings =
    [
        new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32,
        Encoding.Latin1,
    ];

    [Fact]
    public void The_checksum_and_the_markers_do_not_depend_on_where_the_text_is_cut()
    {
        for (var seed = 0; seed < 5_000; seed++)
        {
            var random = new Random(seed);
            var text = RandomText(random);
            var chunks = text.Chunk(random.Next(1, 50)).Select(chunk => new string(chunk));

            var digest = SqlDigest.Of(chunks);

            Assert.Equal((seed, ChecksumOf(text)), (seed, digest.Checksum));
            Assert.Equal(AllowMarker.Read(text), digest.Markers?.Allowed ?? []);
            Assert.Equal(NotRenamed().IsMatch(text.ReplaceLineEndings("\n")), digest.Markers?.HasNotRenamed is true);
        }
    }

    [Fact]
    public void A_streamed_file_has_the_text_and_the_checksum_of_its_decoded_bytes()
    {
        for (var seed = 0; seed < 1_000; seed++)
        {
            var random = new Random(seed);
            var encoding = s_encodings[random.Next(s_encodings.Length)];
            // The padding moves the random text across the end of a buffer.
            var padding = random.Next(4) == 0 ? new string('x', (32 * 1024) - random.Next(100)) : "";
            byte[] bytes = [.. encoding.Preamble, .. encoding.GetBytes(padding + RandomText(random))];
            bytes = bytes[..Math.Max(0, bytes.Length - random.Next(2))];
            using var reader = new StreamReader(new MemoryStream(bytes), Encoding.UTF8);
            var text = reader.ReadToEnd();
            var isInvalid = reader.CurrentEncoding is UTF8Encoding && !System.Text.Unicode.Utf8.IsValid(bytes);

            var file = new SqlMigration("1.sql", () => new MemoryStream(bytes));

            Assert.Equal((seed, ChecksumOf(text), isInvalid), (seed, file.Checksum, file.HasInvalidBytes));
            Assert.Equal(text, file.Sql);
        }
    }

    [Fact]
    public void A_copy_with_another_text_has_the_checksum_of_that_text()
    {
        var file = new SqlMigration("1.sql", () => new MemoryStream("SELECT 1"u8.ToArray()));

        Assert.Equal(ChecksumOf("SELECT 2"), (file with { Sql = "SELECT 2" }).Checksum);
    }

    private static string RandomText(Random random) => string.Concat(random.GetItems(s_fragments, random.Next(16)));

    private static string ChecksumOf(string sql)
    {
        var lines = sql.ReplaceLineEndings("\n");
        var text = lines.Replace("-- aspire-election:no-transaction\n", "", StringComparison.Ordinal);
        if (NotRenamed().IsMatch(lines))
            text = NotRenamed().Replace(text, "");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Allow().Replace(text, ""))));
    }

    [GeneratedRegex(@"(?<=^\uFEFF?)[ \t]*--[ \t]*aspire-election:[ \t]*not-renamed[ \t]*\n", Options)]
    private static partial Regex NotRenamed();

    [GeneratedRegex(@"(?<=^\uFEFF?)[ \t]*--[ \t]*aspire-election:[ \t]*allow([ \t][^\n]*)?(\n|\z)", Options)]
    private static partial Regex Allow();
}
