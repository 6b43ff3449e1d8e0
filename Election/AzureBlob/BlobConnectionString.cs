using System.Data.Common;
using Azure.Storage.Blobs;

namespace AspireElection.Stores.AzureBlob;

/// <summary>Parses storage connection strings, URLs, and the connection strings that Aspire generates.</summary>
internal static class BlobConnectionString
{
    private const string ContainerKeyword = "ContainerName";

    /// <summary>Creates a client, which is anonymous if the text has neither a key nor a SAS.</summary>
    /// <param name="text">The connection string.</param>
    /// <param name="defaultContainer">The container to use if the text names none.</param>
    /// <param name="setting">Where the text was configured, for errors.</param>
    /// <exception cref="ArgumentException">The text is invalid.</exception>
    public static BlobContainerClient Parse(string text, string defaultContainer, string setting = "it")
    {
        try
        {
            if (IsUrl(text))
                return ParseAccount(text, defaultContainer);
            var settings = new DbConnectionStringBuilder { ConnectionString = text };
            var container = settings.TryGetValue(ContainerKeyword, out var name) ? (string)name : defaultContainer;
            var account = settings.TryGetValue("Endpoint", out var endpoint) ? (string)endpoint : text;
            return ParseAccount(account, container);
        }
        catch (Exception invalid) when (invalid is ArgumentException or FormatException or InvalidOperationException)
        {
            // The parsers' messages can quote the input.
            throw new ArgumentException(
                $"the Azure Storage connection string is invalid (not shown: it may contain a key); set {setting} to " +
                "DefaultEndpointsProtocol=https;AccountName=…;AccountKey=… or the URL of an account or container");
        }
    }

    public static bool HasCredential(BlobContainerClient client) =>
        client.CanGenerateSasUri || client.Uri.Query.Contains("sig=", StringComparison.OrdinalIgnoreCase);

    private static bool IsUrl(string text) =>
        text.TrimStart().StartsWith("https://", StringComparison.OrdinalIgnoreCase)
        || text.TrimStart().StartsWith("http://", StringComparison.OrdinalIgnoreCase);

    private static BlobContainerClient ParseAccount(string text, string container)
    {
        if (IsUrl(text))
        {
            // Settings that follow a URL would become part of its path, which error messages show.
            var url = text.Contains(';') ? throw new FormatException() : new Uri(text.Trim());
            return new BlobUriBuilder(url) switch
            {
                { BlobName.Length: > 0 } => throw new FormatException(),
                { BlobContainerName.Length: > 0 } => new BlobContainerClient(url),
                _ => new BlobServiceClient(url).GetBlobContainerClient(container),
            };
        }

        // The SDK rejects unknown keywords, and the quotes that DbConnectionStringBuilder would put around a key.
        var settings = text.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(setting => !setting.StartsWith(ContainerKeyword, StringComparison.OrdinalIgnoreCase));
        return new BlobServiceClient(string.Join(';', settings)).GetBlobContainerClient(container);
    }
}
