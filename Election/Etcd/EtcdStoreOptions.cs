namespace AspireElection.Stores.Etcd;

/// <summary>
/// Options of the etcd store. Credentials and certificate files that are set here take precedence over those in a
/// connection string.
/// </summary>
public sealed class EtcdStoreOptions
{
    /// <summary>
    /// A connection string in the format of <see cref="EtcdOptions.Parse"/>, such as
    /// <c>http://etcd-0:2379,http://etcd-1:2379</c>. It takes precedence over a name passed to <c>UseEtcd</c>. Without
    /// a name, either this or <see cref="Endpoints"/> is required.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// The <c>http</c> or <c>https</c> addresses of the etcd members, as an alternative to a connection string. If one
    /// fails, the next is used. The default port is 2379.
    /// </summary>
    public IList<Uri> Endpoints { get; set => field = value ?? []; } = [];

    /// <inheritdoc cref="EtcdOptions.Username"/>
    public string? Username { get; set; }

    /// <summary>The password of <see cref="Username"/>. It never appears in errors or logs.</summary>
    public string? Password { get; set; }

    /// <inheritdoc cref="EtcdOptions.CaFile"/>
    public string? CaFile { get; set; }

    /// <inheritdoc cref="EtcdOptions.CertificateFile"/>
    public string? CertificateFile { get; set; }

    /// <summary>A PEM file with the client certificate's private key. Default: <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>
    /// The prefix of all keys, such as <c>shop:</c>. It consists of letters, digits and <c>. _ -</c>, ends with a
    /// colon, and must be the same on every node. Default: no prefix.
    /// </summary>
    public string KeyPrefix { get; set => field = value ?? ""; } = "";

    /// <param name="hasName">Whether the application has also passed the name of a connection string.</param>
    internal IEnumerable<string> Validate(bool hasName)
    {
        if (ConnectionString is null && Endpoints.Count == 0 && !hasName)
        {
            yield return $"{nameof(ConnectionString)} is not set and {nameof(Endpoints)} is empty; " +
                "set one of them to an address such as http://etcd:2379";
        }

        if (ConnectionString is not null && Endpoints.Count > 0)
            yield return $"{nameof(ConnectionString)} and {nameof(Endpoints)} are both set; remove one of them";
        if (ConnectionString is not null && !IsValid(ConnectionString))
        {
            yield return $"{nameof(ConnectionString)} is invalid (not shown: it may contain a password); " +
                $"expected {EtcdOptions.FormatHelp}";
        }

        foreach (var (index, _) in Endpoints.Index().Where(e => !IsValid(e.Item?.OriginalString ?? "")))
        {
            yield return $"{nameof(Endpoints)}[{index}] is not an http or https address without a path " +
                "(not shown: it may contain a password); use one such as http://etcd:2379";
        }

        if (KeyPrefixes.FindProblem(KeyPrefix) is { } problem)
            yield return $"{nameof(KeyPrefix)} {problem}";
    }

    /// <summary>Converts valid options to those of the store.</summary>
    /// <param name="named">Returns the connection string to use if these options name no server.</param>
    internal EtcdOptions Resolve(Func<string> named)
    {
        var parsed = EtcdOptions.Parse(
            ConnectionString
            ?? (Endpoints.Count > 0 ? string.Join(',', Endpoints.Select(e => e.OriginalString)) : named()));
        return new EtcdOptions
        {
            Endpoints = parsed.Endpoints,
            Username = NullIfEmpty(Username) ?? parsed.Username,
            Password = NullIfEmpty(Password) ?? parsed.Password,
            CaFile = NullIfEmpty(CaFile) ?? parsed.CaFile,
            CertificateFile = NullIfEmpty(CertificateFile) ?? parsed.CertificateFile,
            KeyFile = NullIfEmpty(KeyFile) ?? parsed.KeyFile,
            KeyPrefix = KeyPrefix,
        };
    }

    /// <summary>Configuration files often contain an empty string for a setting that is not used.</summary>
    private static string? NullIfEmpty(string? value) => value is "" ? null : value;

    internal static bool IsValid(string connectionString)
    {
        try
        {
            EtcdOptions.Parse(connectionString);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
