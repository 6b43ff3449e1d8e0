using System.Text.Json;
using System.Text.RegularExpressions;
using AspireElection.Stores;
using Microsoft.Extensions.Configuration;

namespace AspireElection.Hosting;

/// <summary>Inspects the providers of a configuration, for what its merged values do not show.</summary>
internal static class ConfigurationProviders
{
    /// <summary>Returns the providers in ascending precedence, including those of chained configurations.</summary>
    public static List<IConfigurationProvider> Of(IConfiguration? configuration) =>
    [
        .. ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(provider =>
            provider is ChainedConfigurationProvider { Configuration: IConfigurationRoot root } ? Of(root) : [provider])
    ];

    /// <summary>
    /// Describes the first file whose values are missing from the configuration, or returns null. .NET drops the values
    /// of a file that fails to parse on a reload, so only a second parse distinguishes it from a file without keys.
    /// </summary>
    public static string? FindFileError(IConfiguration? configuration) => Of(configuration)
        .OfType<FileConfigurationProvider>()
        .Where(file => file.Source.ReloadOnChange && !file.GetChildKeys([], null).Any())
        .Select(file => ErrorOf(file.Source) is { } error ? UntrustedText.Line($"{file.Source.Path}: {error}") : null)
        .FirstOrDefault(error => error is not null);

    private static string? ErrorOf(FileConfigurationSource source)
    {
        try
        {
            if (source.FileProvider?.GetFileInfo(source.Path ?? "") is not { Exists: true } file)
                return null;
            using var stream = file.CreateReadStream();
            // A save truncates the file first, and some formats accept that as a file without keys.
            if (stream is { CanSeek: true, Length: 0 })
                return "The file is empty. Complete or delete it.";
            using var fresh = (FileConfigurationProvider)source.Build(new ConfigurationBuilder());
            fresh.Load(stream);
            return fresh.GetChildKeys([], null).Any() ? "The file has changed and is not loaded yet." : null;
        }
        catch (Exception exception)
        {
            // Parsers quote the text that they reject, which may contain a secret.
            return Regex.Replace(exception.Message, "(?s)'.*'", "'***'") +
                (exception.InnerException is JsonException { LineNumber: { } line } ? $" See line {line + 1}." : null);
        }
    }
}
