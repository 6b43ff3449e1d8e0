using AspireElection.AppHost.Servers;
using Azure;
using Azure.Storage.Blobs;

namespace AspireElection.Tests.Servers;

/// <summary>The blob service of Azurite, the Azure Storage emulator, with an empty storage account.</summary>
/// <remarks>Its data survives a graceful restart. A kill loses the writes of the last few seconds.</remarks>
public sealed class AzuriteServer() : RealServer(Locate)
{
    public const string Account = "election";

    /// <summary>The connection string for Azure.Storage.Blobs. The account key is the server's password.</summary>
    public override string ConnectionString => ConnectionStringFor(Port);

    /// <summary>Returns the connection string for a proxy on the given port.</summary>
    public string ConnectionStringFor(int port) =>
        $"DefaultEndpointsProtocol=http;AccountName={Account};AccountKey={Password};" +
        $"BlobEndpoint=http://127.0.0.1:{port}/{Account}";

    internal override Task ProbeAsync(CancellationToken cancellation) =>
        new BlobServiceClient(ConnectionString, new BlobClientOptions { Retry = { MaxRetries = 0 } })
            .GetPropertiesAsync(cancellation);

    private protected override bool IsNotReadyError(Exception exception) =>
        exception is RequestFailedException { Status: 0 };

    private static LocalServer Locate() =>
        Programs.Require("azurite-blob", () => LocalServer.Find("azurite", "azurite-blob", FreePorts.Next()))
            with
        { Database = Account };
}
