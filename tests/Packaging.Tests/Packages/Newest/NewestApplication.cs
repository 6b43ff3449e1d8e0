using System.Xml.Linq;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>Builds applications whose dependencies float to their newest stable versions.</summary>
internal static class NewestApplication
{
    private static readonly string[] s_optional =
    [
        "Microsoft.Data.SqlClient", "Microsoft.Data.Sqlite", "MySqlConnector", "Microsoft.EntityFrameworkCore.Sqlite",
    ];

    /// <summary>Every package that is not for an AppHost, its dependencies and the SQL drivers.</summary>
    public static IEnumerable<string> Packages =>
        Directory.GetDirectories(Path.Combine(SourceFolder.Root, "Election"))
            .SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .SelectMany(project => XDocument.Load(project).Descendants("PackageReference"))
            .Select(reference => reference.Attribute("Include")!.Value)
            .Except(["Aspire.Hosting"])
            .Concat(s_optional)
            .Select(id => $"{id}/*")
            .Concat(PackageContentTests.Ids.Except(["AspireElection.Aspire"]));

    /// <summary>Adds the checks of dependencies to a project, and builds it with warnings as errors.</summary>
    /// <returns>The path of the executable.</returns>
    public static async Task<string> BuildAsync(string folder, params (string Name, string? Value)[] variables)
    {
        foreach (var name in new[] { "LibraryReferences", "NonPublicMembers" })
            await File.WriteAllTextAsync($"{folder}/{name}.cs", await PackagedWorker.ReadSourceAsync($"Newest/{name}"));

        // NU1510: a web application gets the Microsoft.Extensions packages from its framework too.
        await Command.SucceedAsync(
            "dotnet",
            ["build", folder, "-c", Command.Configuration, "-v", "q", "-warnaserror", "-p:NoWarn=NU1510"],
            variables);
        return $"{folder}/bin/{Command.Configuration}/net11.0/{Path.GetFileName(folder)}";
    }
}
