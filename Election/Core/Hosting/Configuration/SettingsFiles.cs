using System.Text.Json;
using System.Text.RegularExpressions;
using AspireElection.Stores;
using Microsoft.Extensions.Configuration;

namespace AspireElection.Hosting;

/// <summary>Why the values of a settings file are missing from the configuration.</summary>
/// <param name="Text">One line that names the file, without its content.</param>
/// <param name="AwaitsReload">Whether the file is valid by now, so that its next reload ends the error.</param>
internal sealed record FileError(string Text, bool AwaitsReload);

/// <summary>Checks the files of a configuration that reload when they change.</summary>
internal static class SettingsFiles
{
    public static IEnumerable<FileConfigurationProvider> Of(IConfiguration? configuration) =>
        ConfigurationProviders.Of(configuration)
            .OfType<FileConfigurationProvider>()
            .Where(file => file.Source.ReloadOnChange);

    /// <summary>
    /// Describes the first file whose values are missing from the configuration, or returns null. .NET drops the values
    /// of a file that fails to parse on a reload, so only a second parse distinguishes it from a file without keys.
    /// </summary>
    public static FileError? FindError(IConfiguration? configuration) => Of(configuration)
        .Where(file => !HasKeys(file))
        .Select(file => ParseAgain(file.Source))
        .FirstOrDefault(error => error is not null);

    private static bool HasKeys(FileConfigurationProvider file) => file.GetChildKeys([], null).Any();

    private static FileError? ParseAgain(FileConfigurationSource source)
    {
        try
        {
            if (source.FileProvider?.GetFileInfo(source.Path ?? "") is not { Exists: true } file)
                return null;

            using var stream = file.CreateReadStream();
            // A save truncates the file first, and some formats accept that as a file without keys.
            if (stream is { CanSeek: true, Length: 0 })
                return Error("The file is empty. Complete or delete it.");

            using var fresh = (FileConfigurationProvider)source.Build(new ConfigurationBuilder());
            fresh.Load(stream);
            return HasKeys(fresh) ? Error("The file has changed and is not loaded yet.", awaitsReload: true) : null;
        }
        catch (Exception exception)
        {
            return Error(Describe(exception));
        }

        FileError Error(string problem, bool awaitsReload = false) =>
            new(UntrustedText.Line($"{source.Path}: {problem}"), awaitsReload);
    }

    private static string Describe(Exception exception)
    {
        // Parsers quote the text that they reject, which may contain a secret.
        var message = Regex.Replace(exception.Message, "(?s)'.*'", "'***'");
        return exception.InnerException is JsonException { LineNumber: { } line }
            ? $"{message} See line {line + 1}."
            : message;
    }
}
