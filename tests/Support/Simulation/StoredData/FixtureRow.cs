using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace AspireElection.Tests.StoredData;

/// <summary>A line of a fixture: a key, file or statement, whose fields are separated by tabs.</summary>
/// <remarks>
/// Control characters and <c>%</c> are written as <c>%XX</c>, and so is every non-ASCII byte of a field that is not
/// UTF-8. Text therefore stays readable, and Git's conversion of line endings changes no data.
/// </remarks>
internal sealed partial class FixtureRow(params byte[][] fields)
{
    public FixtureRow(params string[] fields)
        : this(Array.ConvertAll(fields, Encoding.UTF8.GetBytes))
    {
    }

    public int Count => fields.Length;

    public string this[int index] => Encoding.UTF8.GetString(fields[index]);

    public static FixtureRow Parse(string line) => new(Array.ConvertAll(line.Split('\t'), Unescape));

    public byte[] GetBytes(int index) => fields[index];

    public long GetNumber(int index) => long.Parse(this[index], CultureInfo.InvariantCulture);

    public override string ToString() => string.Join('\t', fields.Select(Escape));

    /// <summary>Latin-1 maps each byte to one character, so that a pattern can match bytes.</summary>
    private static string Escape(byte[] field)
    {
        var special = Utf8.IsValid(field) ? SpecialInText() : SpecialInBinary();
        var escaped = special.Replace(Encoding.Latin1.GetString(field), match => $"%{(int)match.Value[0]:X2}");
        return Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(escaped));
    }

    private static byte[] Unescape(string field) => Encoding.Latin1.GetBytes(EscapedByte().Replace(
        Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(field)),
        match => Encoding.Latin1.GetString(Convert.FromHexString(match.ValueSpan[1..]))));

    [GeneratedRegex(@"[\x00-\x1F%\x7F]")]
    private static partial Regex SpecialInText();

    [GeneratedRegex(@"[\x00-\x1F%\x7F-\xFF]")]
    private static partial Regex SpecialInBinary();

    [GeneratedRegex("%[0-9A-F]{2}")]
    private static partial Regex EscapedByte();
}
