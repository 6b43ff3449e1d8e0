using System.Security.Cryptography;
using System.Text;
using AspireElection.Dashboard.Access;

namespace AspireElection.Dashboard;

/// <summary>
/// Keeps the configured admin link single-use across restarts. Its use leaves an empty file, and a process that finds
/// the file accepts a new token instead. So does a page that other machines can reach, if no token is configured.
/// </summary>
internal sealed class AdminLink
{
    public AdminLink(DashboardSettings settings)
    {
        Tokens = settings.Admin;
        if (settings.IsPublic && Tokens.Reader is null)
        {
            NewToken = CreateToken();
            Tokens = new(null, null) { Reader = NewToken };
        }

        if (Tokens.Missing.Count > 0 || settings.UsedLinksFolder is not { } folder)
            return;

        var link = Encoding.UTF8.GetBytes($"{Tokens.Page}\n{settings.Store.Description}");
        var file = Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(link)));
        if (File.Exists(file))
        {
            NewToken = CreateToken();
            Tokens = new(NewToken, Tokens.Workers);
        }
        else
        {
            Tokens = new(Tokens.Page, Tokens.Workers) { OnPageTokenUsed = () => RecordUse(file) };
        }
    }

    /// <summary>The tokens that this process accepts.</summary>
    public AdminTokens Tokens { get; }

    /// <summary>The token that replaces a used or missing one, or null if the configured token applies.</summary>
    public string? NewToken { get; }

    private static string CreateToken() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static void RecordUse(string file)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllBytes(file, []);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(
                "The use of the admin link was not recorded, so it would work again after a restart: " +
                $"{exception.Message} Set {DashboardSettings.UsedLinks.Variable} to a writable folder.");
        }
    }
}
