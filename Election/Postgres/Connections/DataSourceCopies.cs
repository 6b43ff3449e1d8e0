using System.Net.Sockets;
using System.Reflection;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Creates connections that authenticate like the application's data source but use a different connection string.
/// </summary>
/// <remarks>
/// Npgsql's public <see cref="NpgsqlConnection.CloneWithAsync"/> drops root certificates, connection initializers and
/// Kerberos options, and no public API exposes them, so they are copied by reflection. If a later Npgsql lacks one of
/// the members, cloning is used instead, unless the server's certificate is verified. Type mappings and loggers are
/// deliberately not copied: the store needs arrays even if the application's data source has none, and must not log
/// every renewal as a command.
/// </remarks>
/// <param name="source">Returns the application's data source, which is final before the first connection.</param>
/// <param name="runsInitializer">Whether new connections run the data source's physical connection initializer.</param>
internal sealed class DataSourceCopies(Func<NpgsqlDataSource> source, bool runsInitializer = true) : IDisposable
{
    private const BindingFlags Internal = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly MethodInfo? GetPassword =
        typeof(NpgsqlDataSource).GetMethod("GetPassword", Internal, [typeof(bool), typeof(CancellationToken)]);

    private static readonly FieldInfo?[] Initializers =
        [PropertyField("ConnectionInitializer"), PropertyField("ConnectionInitializerAsync")];

    private static readonly FieldInfo?[] PasswordProviders =
        [Field("_passwordProvider"), Field("_passwordProviderAsync")];

    private static readonly FieldInfo?[] Security =
    [
        PropertyField("Configuration"),
        PropertyField("TransportSecurityHandler"),
        PropertyField("IntegratedSecurityHandler"),
        PropertyField("SslClientAuthenticationOptionsCallback"),
        .. PasswordProviders,
    ];

    private static readonly bool CanCopy =
        GetPassword?.ReturnType == typeof(ValueTask<string?>) && Security.Concat(Initializers).All(f => f is not null);

    private readonly Dictionary<string, NpgsqlDataSource> _copies = [];
    private bool _disposed;

    /// <summary>What the store cannot do with this version of Npgsql, or null.</summary>
    public static string? Limitation => CanCopy
        ? null
        : "the store cannot read the settings of this Npgsql version's data source, so its sessions lack the data " +
            "source's connection initializer and Kerberos options; update AspireElection.Postgres";

    /// <summary>
    /// Why no connection may be opened, or null. A clone would trust the system's issuers in place of the data source's
    /// root certificates, and no public API shows whether it has any.
    /// </summary>
    public string? Refusal => CanCopy || !RootCertificate.IsVerified(CreateSettings())
        ? null
        : "the settings of this Npgsql version's data source are inaccessible, so connections would lack its root " +
            "certificates; update AspireElection.Postgres, or return to the earlier version of Npgsql";

    public NpgsqlDataSource Source => source();

    public bool HasInitializer => CanCopy && runsInitializer && Initializers[0]!.GetValue(Source) is not null;

    /// <summary>A copy of the application's connection settings, without the password.</summary>
    public NpgsqlConnectionStringBuilder CreateSettings() => new(Source.ConnectionString) { Password = null };

    public Task<NpgsqlConnection> OpenAsync(
        NpgsqlConnectionStringBuilder settings, CancellationToken cancellationToken) =>
        OpenAsync(settings, afterInitializer: null, cancellationToken);

    /// <param name="settings">The connection's settings.</param>
    /// <param name="afterInitializer">Follows the data source's initializer on each new physical connection.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<NpgsqlConnection> OpenAsync(
        NpgsqlConnectionStringBuilder settings,
        Func<NpgsqlConnection, Task>? afterInitializer,
        CancellationToken cancellationToken)
    {
        if (DoubtfulAddress.CannotResolve(settings.Host ?? ""))
            throw new SocketException((int)SocketError.HostNotFound);

        var connection = await CreateAsync(settings.ConnectionString, afterInitializer, cancellationToken);
        try
        {
            await connection.OpenAsync(cancellationToken);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public void ClearPools()
    {
        lock (_copies)
        {
            foreach (var copy in _copies.Values)
                copy.Clear();
        }
    }

    public void Dispose()
    {
        lock (_copies)
        {
            _disposed = true;
            foreach (var copy in _copies.Values)
                copy.Dispose();
        }
    }

    // The trimmer keeps every non-public field of the type, because it sees the type but not the name.
    private static FieldInfo? Field(string name) => typeof(NpgsqlDataSource).GetField(name, Internal);

    private static FieldInfo? PropertyField(string name) => Field($"<{name}>k__BackingField");

    private async Task<NpgsqlConnection> CreateAsync(
        string connectionString, Func<NpgsqlConnection, Task>? afterInitializer, CancellationToken cancellationToken)
    {
        if (Refusal is { } refusal)
            throw new UnsuitableServerException(refusal);

        if (!CanCopy)
        {
            await using var template = Source.CreateConnection();
            return await template.CloneWithAsync(connectionString, cancellationToken);
        }

        var copy = GetOrCreateCopy(connectionString, afterInitializer);
        // A periodic password provider or the application may have changed the password since the last connection.
        if (PasswordProviders[0]!.GetValue(Source) is null &&
            await (ValueTask<string?>)GetPassword!.Invoke(Source, [true, cancellationToken])! is { } password)
        {
            copy.Password = password;
        }

        return copy.CreateConnection();
    }

    private NpgsqlDataSource GetOrCreateCopy(string connectionString, Func<NpgsqlConnection, Task>? afterInitializer)
    {
        lock (_copies)
        {
            ObjectDisposedException.ThrowIf(_disposed, typeof(PostgresStore));
            if (_copies.TryGetValue(connectionString, out var copy))
                return copy;
            var name = PostgresAddress.PoolName(CreateSettings());
            var builder = new NpgsqlDataSourceBuilder(connectionString) { Name = name };
            RootCertificate.Configure(builder);
            copy = builder.Build();
            // The copy keeps its TLS callback only if the application's data source has none.
            foreach (var field in runsInitializer ? Security.Concat(Initializers) : Security)
                field!.SetValue(copy, field.GetValue(Source) ?? field.GetValue(copy));
            if (afterInitializer is not null && HasInitializer)
                AppendToInitializer(copy, afterInitializer);

            return _copies[connectionString] = copy;
        }
    }

    private static void AppendToInitializer(NpgsqlDataSource copy, Func<NpgsqlConnection, Task> next)
    {
        var field = Initializers[1]!;
        var initialize = (Func<NpgsqlConnection, Task>)field.GetValue(copy)!;
        field.SetValue(copy, async (NpgsqlConnection connection) =>
        {
            await initialize(connection);
            await next(connection);
        });
    }
}
