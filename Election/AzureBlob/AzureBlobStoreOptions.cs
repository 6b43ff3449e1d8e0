using AspireElection.Stores.Records;

namespace AspireElection.Stores.AzureBlob;

/// <summary>Options of the Azure Blob Storage store. All nodes of an election must use the same container.</summary>
public sealed class AzureBlobStoreOptions
{
    internal const string ContainerNameRule =
        "allowed: 3 to 63 lowercase letters and digits, with single hyphens between them";

    /// <summary>
    /// A storage connection string, optionally with <c>ContainerName=…</c>, or the URL of an account or container. It
    /// takes precedence over a name passed to <c>UseAzureBlob</c>. If it has no key or SAS, the host must have a client
    /// for the same account. The default is null, which uses that name, or else the host's client.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// The name of the container, which is created if it is missing: 3 to 63 lowercase letters and digits, with single
    /// hyphens between them. The default is null, which selects the container that the client or connection string
    /// names, or else <c>elections</c>. It is an error if they name a different container.
    /// </summary>
    public string? Container { get; set; }

    /// <summary>
    /// How often the next candidate reads the lease, which bounds the duration of a handover. Each read is a billed
    /// request. It must be between 10 ms and 1 minute, and the election's retry period applies if that is shorter. The
    /// default is 1 second.
    /// </summary>
    public TimeSpan PollPeriod { get; set; } = TimeSpan.FromSeconds(1);

    internal string ContainerOrDefault => Container ?? "elections";

    internal static bool IsContainerName(string name) =>
        name.Length is >= 3 and <= 63 && name.Split('-').All(part =>
            part.Length > 0 && part.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter)));

    /// <param name="hasClient">Whether the application has passed a client.</param>
    internal IEnumerable<string> Validate(bool hasClient)
    {
        if (hasClient && ConnectionString is not null)
            yield return $"{nameof(ConnectionString)} is set, but an argument also names the account; remove one";
        if (Container is not null && !IsContainerName(Container))
            yield return $"{nameof(Container)} {UntrustedText.Name(Container)} is invalid; {ContainerNameRule}";
        foreach (var problem in RecordStoreOptions.ValidatePollPeriod(PollPeriod))
            yield return problem;
    }
}
