using AspireElection.Hosting;
using AspireElection.Stores.AzureBlob;
using Azure.Storage;
using Azure.Storage.Blobs;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.AzureBlob;

/// <summary>Tests which container <c>UseAzureBlob</c> selects. No host is started, so no request is sent.</summary>
public sealed class ClientSelectionTests
{
    private const string Secret = "c2VjcmV0cw==";
    private const string One = "https://one.blob.invalid";
    private const string Two = "https://two.blob.invalid";
    private const string WithKey =
        $"DefaultEndpointsProtocol=https;AccountName=one;AccountKey={Secret};EndpointSuffix=invalid";

    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    [Theory]
    [InlineData(WithKey, $"{One}/elections")]
    [InlineData($"{WithKey};ContainerName=locks;", $"{One}/locks")]
    [InlineData($"Endpoint=\"{WithKey}\";ContainerName=locks", $"{One}/locks")]
    [InlineData($"BlobEndpoint={One};SharedAccessSignature=sv=2024-11-04&sig=abc", $"{One}/elections")]
    [InlineData($"{One}/?sv=2024-11-04&sig=abc", $"{One}/elections")]
    [InlineData($"{One}/locks?sv=2024-11-04&sig=abc", $"{One}/locks")]
    [InlineData("UseDevelopmentStorage=true", "http://127.0.0.1:10000/devstoreaccount1/elections")]
    public void A_connection_string_with_a_credential_is_preferred_to_an_unkeyed_client(string text, string expected)
    {
        _builder.Services.AddSingleton(CreateAccount(Two));
        Assert.Equal(expected, Select(text));
    }

    [Theory]
    [InlineData($"{One}/", $"{One}/elections")]
    [InlineData($"Endpoint={One}/;ContainerName=locks", $"{One}/locks")]
    [InlineData($"BlobEndpoint={One}", $"{One}/elections")]
    public void An_endpoint_selects_the_unkeyed_client_of_the_same_account(string text, string expected)
    {
        _builder.Services.AddSingleton(CreateAccount(Two))
            .AddSingleton(CreateAccount(One).GetBlobContainerClient("images"));
        Assert.Equal(expected, Select(text));
    }

    [Fact]
    public void A_keyed_client_is_preferred_to_the_connection_string()
    {
        _builder.Services.AddKeyedSingleton("blobs", CreateAccount(Two));
        Assert.Equal($"{Two}/elections", Select(WithKey));
    }

    [Fact]
    public void The_connection_string_in_the_options_is_preferred_to_a_keyed_client()
    {
        _builder.Services.AddKeyedSingleton("blobs", CreateAccount(Two));
        Assert.Equal($"{One}/elections", Select(null, options: new() { ConnectionString = WithKey }));
    }

    [Fact]
    public void Without_a_name_the_unkeyed_client_is_selected()
    {
        _builder.Services.AddSingleton(CreateAccount(Two).GetBlobContainerClient("locks"));
        Assert.Equal($"{Two}/locks", Select(null, name: null));
    }

    [Theory]
    [InlineData(null, "neither a blob client with the key 'blobs' nor a connection string")]
    [InlineData(One, "has neither a key nor a SAS, and the host has no client for that account")]
    public void A_name_never_selects_the_unkeyed_client_of_another_account(string? text, string expected)
    {
        _builder.Services.AddSingleton(CreateAccount(Two));
        Assert.Contains(expected, Assert.Throws<InvalidOperationException>(() => Select(text)).Message);
    }

    [Fact]
    public void An_account_client_and_a_container_client_are_refused_as_ambiguous()
    {
        _builder.Services.AddSingleton(CreateAccount(One))
            .AddSingleton(CreateAccount(Two).GetBlobContainerClient("images"));
        Assert.Contains("has both", Assert.Throws<InvalidOperationException>(() => Select(null, name: null)).Message);
    }

    [Fact]
    public void A_connection_string_that_is_passed_as_the_name_is_not_shown() =>
        Assert.DoesNotContain(Secret, Assert.Throws<InvalidOperationException>(() => Select(null, WithKey)).Message);

    [Theory]
    [InlineData("", null, "connection string is invalid")]
    [InlineData(Secret, null, "connection string is invalid")]
    [InlineData($"Host=db;Password={Secret}", null, "connection string is invalid")]
    [InlineData($"AccountName=one;AccountKey=!{Secret}", null, "connection string is invalid")]
    [InlineData($"{One};AccountKey={Secret}", null, "connection string is invalid")]
    [InlineData($"{One}/locks/blob?sig={Secret}", null, "connection string is invalid")]
    [InlineData($"https://one-secondary.blob.invalid?sig={Secret}", null, "read-only secondary")]
    [InlineData($"http://127.0.0.1:10000/one-secondary?sig={Secret}", null, "read-only secondary")]
    [InlineData($"{WithKey};ContainerName=Locks", null, "container name 'Locks' is invalid")]
    [InlineData($"{WithKey};ContainerName=locks", "other", "names the container 'locks'")]
    [InlineData(WithKey, "a--b", "Container 'a--b' is invalid")]
    public void An_invalid_setting_gives_one_message_without_the_secret(string text, string? container, string expected)
    {
        _builder.AddElection("shop")
            .UseAzureBlob(options => (options.ConnectionString, options.Container) = (text, container));
        using var host = _builder.Build();

        var error = Assert.Throws<OptionsValidationException>(() => host.GetElection("shop"));

        Assert.Contains(expected, Assert.Single(error.Failures));
        Assert.DoesNotContain(Secret, error.ToString());
    }

    [Fact]
    public void The_factory_refuses_a_missing_credential_and_invalid_options()
    {
        Assert.Throws<ArgumentException>("connectionString", () => AzureBlobStore.Create(One));
        Assert.Throws<ArgumentException>(
            "options", () => AzureBlobStore.Create(WithKey, new() { PollPeriod = default }));
        Assert.Throws<ArgumentException>(
            "options", () => AzureBlobStore.Create(CreateAccount(One), new() { ConnectionString = WithKey }));
    }

    private static BlobServiceClient CreateAccount(string url) =>
        new(new Uri(url), new StorageSharedKeyCredential("account", Secret));

    private string Select(string? connectionString, string? name = "blobs", AzureBlobStoreOptions? options = null)
    {
        _builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:blobs", connectionString)]);
        using var host = _builder.Build();
        var client = new RegisteredClients(host.Services, "shop", options ?? new()).Find(name);
        Assert.True(BlobConnectionString.HasCredential(client));
        return BlobErrors.GetAddress(client.Uri);
    }
}
