using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using AspireElection.Migrations;

namespace AspireElection.Jobs;

/// <summary>A SQL file that changes a database.</summary>
/// <param name="File">The name under which the file is recorded, such as <c>0001_products.sql</c>.</param>
/// <param name="Sql">The text of the file, which runs in one transaction.</param>
public sealed partial record SqlMigration(string File, string Sql)
{
    internal const string NotRenamedMarker = "-- aspire-election:not-renamed";

    private const string Extension = ".sql";
    private const int NumberWidth = 40;

    /// <summary>
    /// A hash that detects a change after the file was applied. The marker lines are excluded, so that they can be
    /// added to a file that some databases have already applied.
    /// </summary>
    internal string Checksum
    {
        get
        {
            var text = Sql.ReplaceLineEndings("\n").Replace(SqlScript.Marker + "\n", "", StringComparison.Ordinal);
            if (HasNotRenamedMarker)
                text = NotRenamedLine().Replace(text, "");
            text = AllowMarker.Remove(text);
            return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        }
    }

    /// <summary>Whether the file runs even if an equal one was applied under another name.</summary>
    /// <remarks>Every start hashes every file, so the cheaper search comes first.</remarks>
    internal bool HasNotRenamedMarker => Sql.Contains("not-renamed", StringComparison.OrdinalIgnoreCase) &&
        NotRenamedLine().IsMatch(Sql.ReplaceLineEndings("\n"));

    /// <summary>
    /// Whether invalid bytes were replaced during decoding. Such a file is rejected only if it is pending, because an
    /// earlier release may have applied it.
    /// </summary>
    internal bool HasInvalidBytes { get; private init; }

    /// <summary>
    /// Reads the <c>.sql</c> files of a folder, ordered by name with numbers compared by value. Subfolders and names
    /// that begin with a dot are ignored.
    /// </summary>
    /// <param name="folder">An absolute path, or one relative to the application's folder.</param>
    /// <exception cref="DirectoryNotFoundException">The folder does not exist.</exception>
    /// <exception cref="InvalidOperationException">The folder has SQL files only in subfolders.</exception>
    public static IReadOnlyList<SqlMigration> InFolder(string folder)
    {
        var path = Path.Combine(AppContext.BaseDirectory, folder);
        if (!Directory.Exists(path))
            throw new DirectoryNotFoundException(
                $"The migrations folder {path} does not exist. " +
                "Copy the .sql files to the build output (CopyToOutputDirectory), or pass another folder.");
        var files = Find(SearchOption.TopDirectoryOnly).ToList();
        if (files.Count == 0 &&
            Find(SearchOption.AllDirectories).Order(StringComparer.Ordinal).FirstOrDefault() is { } nested)
            throw new InvalidOperationException(
                $"The migrations folder {path} has SQL files only in subfolders, such as {nested}. " +
                "Move them into the folder, or pass the subfolder.");
        return InOrder(files.Select(file => Decode(file, System.IO.File.ReadAllBytes(Path.Combine(path, file)))));

        // Editors, macOS archives and Kubernetes volumes leave copies under names that begin with a dot.
        IEnumerable<string> Find(SearchOption option) => Directory.EnumerateFiles(path, "*", option)
            .Select(file => Path.GetRelativePath(path, file))
            .Where(file => IsSql(file) && !file.Split(Path.DirectorySeparatorChar).Any(part => part.StartsWith('.')));
    }

    /// <summary>
    /// Reads the embedded <c>.sql</c> resources of an assembly, ordered by name with numbers compared by value.
    /// </summary>
    /// <param name="assembly">The assembly that embeds the SQL files.</param>
    /// <param name="prefix">
    /// The part of each resource name before the file name, such as <c>Shop.Migrations.</c>
    /// </param>
    public static IReadOnlyList<SqlMigration> InAssembly(Assembly assembly, string prefix)
    {
        ArgumentNullException.ThrowIfNull(assembly);
        ArgumentNullException.ThrowIfNull(prefix);
        return InOrder(
            assembly.GetManifestResourceNames()
                .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && IsSql(name))
                .Select(name =>
                {
                    using var resource = assembly.GetManifestResourceStream(name)!;
                    var bytes = new byte[resource.Length];
                    resource.ReadExactly(bytes);
                    return Decode(name[prefix.Length..], bytes);
                }));
    }

    /// <summary>Returns a version that consists of the last file's name and a hash of all files.</summary>
    internal static string VersionOf(IReadOnlyList<SqlMigration> migrations)
    {
        var content =
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', migrations.Select(m => m.File + m.Checksum))));
        return $"{(migrations.Count == 0 ? "none" : migrations[^1].File)}-{Convert.ToHexStringLower(content)[..12]}";
    }

    private static bool IsSql(string name) => name.EndsWith(Extension, StringComparison.OrdinalIgnoreCase);

    private static SqlMigration Decode(string file, byte[] bytes)
    {
        using var reader =
            new StreamReader(new MemoryStream(bytes), Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
        var text = reader.ReadToEnd();
        return new SqlMigration(file, text)
        {
            HasInvalidBytes = reader.CurrentEncoding is UTF8Encoding && !System.Text.Unicode.Utf8.IsValid(bytes),
        };
    }

    /// <summary>Flyway's separator <c>__</c> sorts first, so that <c>V1__a</c> precedes <c>V1.1__b</c>.</summary>
    private static List<SqlMigration> InOrder(IEnumerable<SqlMigration> files) =>
    [
        .. files.OrderBy(
            m =>
                Number().Replace(m.File, n => n.Value.PadLeft(NumberWidth, '0'))
                    .Replace("__", "\0", StringComparison.Ordinal),
            StringComparer.Ordinal)
            .ThenBy(m => m.File, StringComparer.Ordinal),
    ];

    [GeneratedRegex(
        @"(?<=^\uFEFF?)[ \t]*--[ \t]*aspire-election:[ \t]*not-renamed[ \t]*\n",
        RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NotRenamedLine();

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();
}
