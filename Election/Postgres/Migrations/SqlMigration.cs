using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using AspireElection.Migrations;

namespace AspireElection.Jobs;

/// <summary>A SQL file that changes a database.</summary>
/// <param name="File">The name under which the file is recorded, such as <c>0001_products.sql</c>.</param>
/// <param name="Sql">The text of the file, which runs in one transaction.</param>
public sealed record SqlMigration(string File, string Sql)
{
    /// <summary>What Flyway appends to the name of a script for the file with its settings.</summary>
    internal const string SettingsExtension = ".conf";

    private const string Extension = ".sql";

    internal SqlMigration(string file, Func<Stream> open)
        : this(file, "")
    {
        Text = new SqlText(file, open);
        HasInvalidBytes = Text.HasInvalidBytes;
    }

    /// <summary>
    /// Gets the text of the file. For a file from <see cref="InFolder"/> or <see cref="InAssembly"/>, each call reads
    /// it again.
    /// </summary>
    /// <exception cref="InvalidOperationException">The file has changed since it was first read.</exception>
    public string Sql
    {
        get => Text.ReadAll();
        init => Text = new SqlText(value);
    }

    internal SqlText Text { get; private init; } = new(Sql);

    /// <inheritdoc cref="SqlDigest.Checksum"/>
    internal string Checksum => Text.Digest.Checksum;

    /// <summary>Whether the file runs even if an equal one was applied under another name.</summary>
    internal bool HasNotRenamedMarker => Text.Digest.Markers is { HasNotRenamed: true };

    /// <summary>
    /// Whether invalid bytes were replaced during decoding. Such a file is rejected only if it is pending, because an
    /// earlier release may have applied it.
    /// </summary>
    internal bool HasInvalidBytes { get; private init; }

    /// <summary>The folder from which the file was read, or null.</summary>
    internal SqlFolder? Folder { get; init; }

    /// <summary>The text of the <c>.conf</c> file beside this one, or an empty string.</summary>
    internal string FlywaySettings { get; init; } = "";

    /// <summary>
    /// Reads the <c>.sql</c> files of a folder, ordered by name with versions compared as lists of numbers, and
    /// <c>R__</c> files last. Names that begin with a dot are ignored. Subfolders are not read, and a step fails if
    /// they have files that it would skip. The texts are not kept in memory, so the files must stay in place.
    /// </summary>
    /// <param name="folder">An absolute path, or one relative to the application's folder.</param>
    /// <exception cref="DirectoryNotFoundException">The folder does not exist.</exception>
    /// <exception cref="InvalidOperationException">The folder has no SQL files, or only in subfolders.</exception>
    public static IReadOnlyList<SqlMigration> InFolder(string folder)
    {
        const string Remedy = "Copy the .sql files to the build output (CopyToOutputDirectory), or pass another folder";
        var path = Path.Combine(AppContext.BaseDirectory, folder);
        if (!Directory.Exists(path))
            throw new DirectoryNotFoundException($"The migrations folder {path} does not exist. {Remedy}.");

        var source = new SqlFolder(path);
        var files = FileOrder.Sort(source.ReadAll());
        if (files.Count > 0)
            return files;

        throw new InvalidOperationException(source.NestedPaths is [var nested, ..]
            ? $"The migrations folder {path} has SQL files only in subfolders, such as {nested}. " +
                "Move them into the folder, or pass the subfolder."
            : $"The migrations folder {path} has no SQL files. {Remedy}.");
    }

    /// <summary>
    /// Reads the embedded <c>.sql</c> resources of an assembly, in the same order as <see cref="InFolder"/>.
    /// </summary>
    /// <param name="assembly">The assembly that embeds the SQL files.</param>
    /// <param name="prefix">
    /// The part of each resource name before the file name, such as <c>Shop.Migrations.</c>
    /// </param>
    /// <exception cref="InvalidOperationException">No SQL resource has the prefix.</exception>
    public static IReadOnlyList<SqlMigration> InAssembly(Assembly assembly, string prefix)
    {
        ArgumentNullException.ThrowIfNull(assembly);
        ArgumentNullException.ThrowIfNull(prefix);
        var names = assembly.GetManifestResourceNames().Where(IsSql).ToList();
        var files =
            FileOrder.Sort(names.FindAll(name => name.StartsWith(prefix, StringComparison.Ordinal)).ConvertAll(Read));
        if (files.Count > 0)
            return files;

        var remedy = names is [var other, ..]
            ? $"Correct the prefix: the assembly has the resource {other}"
            : "Add the files to the project as EmbeddedResource items";
        throw new InvalidOperationException(
            $"The assembly {assembly.GetName().Name} has no SQL files with the prefix '{prefix}'. {remedy}.");

        SqlMigration Read(string name) => new(name[prefix.Length..], () => Open(name))
        {
            FlywaySettings = new SqlText(name, () => Open(name + SettingsExtension)).ReadAll(),
        };

        Stream Open(string name) => assembly.GetManifestResourceStream(name) ?? Stream.Null;
    }

    /// <summary>Returns whether the other file has the same name and text, wherever it was read from.</summary>
    /// <param name="other">The file to compare with.</param>
    public bool Equals(SqlMigration? other) => other is not null && File == other.File && Sql == other.Sql;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(File, Sql);

    /// <summary>Returns a version that consists of the last file's name and a hash of all files.</summary>
    internal static string VersionOf(IReadOnlyList<SqlMigration> migrations, SubfolderFiles? subfolders = null)
    {
        var lines = migrations.Select(m => m.File + m.Checksum).Concat(subfolders?.Checksums ?? []);
        var content = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        return $"{(migrations.Count == 0 ? "none" : migrations[^1].File)}-{Convert.ToHexStringLower(content)[..12]}";
    }

    internal static bool IsSql(string name) => name.EndsWith(Extension, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns a copy that keeps its text in memory.</summary>
    internal SqlMigration Load() => this with { Text = Text.Load() };

    /// <summary>Returns the 1-based line of a character.</summary>
    internal int LineAt(int position) => Sql.AsSpan(0, position).Count('\n') + 1;
}
