using System.Security.Cryptography.X509Certificates;
using AspireElection.FaultNodes;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.ConnectionStrings;

/// <summary>
/// Connects to a server whose certificate comes from an intermediate issuer under the root PUBLIC. The application is a
/// separate process, whose system trusts that root by default. PRIVATE is another root, and BUNDLE has both.
/// </summary>
public sealed class RootCertificateTests(RootCertificateTests.PublicServer server)
    : IClassFixture<RootCertificateTests.PublicServer>
{
    [Theory]
    [InlineData("sslmode=verify-ca&sslrootcert=PRIVATE", null, null)]
    [InlineData("sslmode=verify-full&sslrootcert=PRIVATE", "system", null)]
    [InlineData("sslmode=require sslrootcert=PRIVATE", null, null)]
    [InlineData("sslmode=require", "PRIVATE", "PUBLIC")]
    [InlineData("sslmode=verify-ca", null, "PRIVATE")]
    [InlineData("SSL Mode=VerifyCA;Root Certificate=PRIVATE", null, null)]
    public async Task The_store_and_SQL_files_refuse_an_issuer_that_only_the_system_trusts(
        string parameters, string? variable, string? defaultFile)
    {
        Assert.Contains("handshake", await MigrateAsync("postgres", parameters, variable, defaultFile));
        Assert.Contains("handshake", await MigrateAsync("memory", parameters, variable, defaultFile));
    }

    [Fact]
    public async Task A_missing_root_file_is_named_although_the_system_trusts_the_server()
    {
        var error = await MigrateAsync("postgres", "sslmode=verify-full&sslrootcert=PUBLIC.missing", null, null);

        Assert.Contains(server.Expand("PUBLIC.missing"), error);
    }

    [Theory]
    [InlineData("sslmode=verify-full&sslrootcert=PUBLIC", "PRIVATE", null)]
    [InlineData("sslmode=verify-ca sslrootcert=BUNDLE", null, null)]
    [InlineData("sslmode=require", "PUBLIC", "PRIVATE")]
    [InlineData("sslmode=verify-full", null, "BUNDLE")]
    [InlineData("sslmode=verify-full", "", "PUBLIC")]
    [InlineData("sslmode=verify-full", null, null)]
    [InlineData("sslrootcert=system", null, null)]
    [InlineData("sslmode=prefer&sslrootcert=PRIVATE", null, null)]
    public async Task A_server_that_the_settings_allow_is_accepted(
        string parameters, string? variable, string? defaultFile) =>
        Assert.Equal(MigrateCommand.Migrated, await MigrateAsync("postgres", parameters, variable, defaultFile));

    /// <summary>Behind a firewall, each download would delay a login until it times out.</summary>
    [Theory]
    [InlineData("sslmode=verify-full&sslrootcert=PUBLIC", null, null)]
    [InlineData("sslmode=verify-full&sslrootcert=PUBLIC.pfx", null, null)]
    [InlineData("sslmode=require sslrootcert=BUNDLE", null, null)]
    [InlineData("SSL Mode=VerifyCA;Root Certificate=PUBLIC", null, null)]
    [InlineData("SSL Mode=VerifyFull;", "PUBLIC", null)]
    [InlineData("SSL Mode=VerifyFull;", null, "BUNDLE")]
    [InlineData("sslmode=verify-full", "PUBLIC", null)]
    [InlineData("sslmode=require", null, null)]
    [InlineData("SSL Mode=Prefer;", null, null)]
    public async Task A_root_that_the_system_does_not_trust_is_not_downloaded(
        string parameters, string? variable, string? defaultFile)
    {
        var before = server.Downloads;

        var outcome = await MigrateAsync("postgres", parameters, variable, defaultFile, systemRoot: "PRIVATE");

        Assert.Equal(MigrateCommand.Migrated, outcome);
        Assert.Equal(before, server.Downloads);
    }

    [Fact]
    public async Task The_store_does_not_download_the_root_file_of_the_applications_data_source()
    {
        var before = server.Downloads;

        await ReadLedgerAsync(_ => { });

        Assert.Equal(before, server.Downloads);
    }

    [Fact]
    public async Task A_root_file_adds_no_trust_to_a_data_source_that_has_its_own_root()
    {
        using var root = X509CertificateLoader.LoadCertificateFromFile(server.Expand("PRIVATE"));

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => ReadLedgerAsync(source => source.UseRootCertificate(root)));

        Assert.Contains("handshake", error.Message);
    }

    [Fact]
    public async Task The_TLS_callback_of_the_applications_data_source_is_kept()
    {
        var wasCalled = false;

        await ReadLedgerAsync(source => source.UseSslClientAuthenticationOptionsCallback(_ => wasCalled = true));

        Assert.True(wasCalled);
    }

    [Theory]
    [InlineData("postgres", "sslmode=verify-full&sslrootcert=PUBLIC.der", null)]
    [InlineData("postgres", "SSL Mode=VerifyCA;", "PUBLIC.der")]
    [InlineData("memory", "SSL Mode=VerifyCA;Root Certificate=PUBLIC.der", null)]
    public async Task A_root_in_a_DER_file_is_refused_with_the_command_that_converts_it(
        string store, string parameters, string? variable)
    {
        var error = await MigrateAsync(store, parameters, variable, null);

        Assert.Contains(server.Expand("openssl x509 -inform der -in \"PUBLIC.der\" -out root.pem"), error);
    }

    /// <summary>Npgsql trusts only the file that it finds.</summary>
    [Fact]
    public async Task A_root_in_the_home_folder_overrides_the_systems_issuers() =>
        Assert.Contains("handshake", await MigrateAsync("postgres", "sslrootcert=system", null, "PRIVATE"));

    [Theory]
    [InlineData("postgres", "PUBLIC", MigrateCommand.Migrated)]
    [InlineData("postgres", "PRIVATE", "handshake")]
    [InlineData("memory", "PRIVATE", "handshake")]
    public async Task The_variable_can_select_the_systems_issuers(string store, string systemRoot, string expected) =>
        Assert.Contains(expected, await MigrateAsync(store, "", "system", null, systemRoot));

    [Fact]
    public async Task The_systems_issuers_are_not_trusted_without_a_check_of_the_host_name() =>
        Assert.Contains("Could not find file", await MigrateAsync("postgres", "SSL Mode=VerifyCA;", "system", null));

    [Theory]
    [InlineData("postgres", "PUBLIC", MigrateCommand.Migrated)]
    [InlineData("postgres", "PRIVATE", "handshake")]
    [InlineData("memory", "PRIVATE", "handshake")]
    public async Task PGSSLMODE_applies_to_the_store_and_SQL_files(string store, string root, string expected) =>
        Assert.Contains(expected, await MigrateAsync(store, "", root, null, modeVariable: "require"));

    /// <summary>Uses the store in this process, whose system does not trust the root.</summary>
    private async Task ReadLedgerAsync(Action<NpgsqlDataSourceBuilder> configure)
    {
        var builder = new NpgsqlDataSourceBuilder(
            server.Expand(CreateConnectionString("SSL Mode=VerifyFull;Root Certificate=PUBLIC")));
        configure(builder);
        await using var source = builder.Build();
        await using var store = new PostgresStore(source);
        await store.ReadAsync("shop", "key", TestContext.Current.CancellationToken);
    }

    private async Task<string> MigrateAsync(
        string store,
        string parameters,
        string? variable,
        string? defaultFile,
        string systemRoot = "PUBLIC",
        string? modeVariable = null)
    {
        using var home = new LockFolder();
        if (defaultFile is not null)
            File.Copy(server.Expand(defaultFile), $"{Directory.CreateDirectory($"{home.Path}/.postgresql")}/root.crt");

        var application = Path.Combine(AppContext.BaseDirectory, "FaultNode.dll");
        return await Command.SucceedAsync(
            "dotnet",
            [application, MigrateCommand.CommandName, store, server.Expand(CreateConnectionString(parameters))],
            ("HOME", home.Path),
            ("SSL_CERT_FILE", server.Expand(systemRoot)),
            ("PGSSLMODE", modeVariable),
            ("PGSSLROOTCERT", variable is null ? null : server.Expand(variable)));
    }

    /// <summary>The separator of the parameters selects the format.</summary>
    private string CreateConnectionString(string parameters)
    {
        var login = new NpgsqlConnectionStringBuilder(server.Postgres.ConnectionString);
        if (parameters.Contains(';'))
            return $"{login};{parameters}";

        return parameters.Contains(' ')
            ? $"host=127.0.0.1 port={login.Port} user={login.Username} password={login.Password} " +
                $"dbname={login.Database} {parameters}"
            : $"postgres://{login.Username}:{login.Password}@127.0.0.1:{login.Port}/{login.Database}?{parameters}";
    }

    public sealed class PublicServer : IAsyncLifetime
    {
        private readonly TestIssuer _public = new();
        private readonly TestIssuer _private = new();
        private readonly StubHttpServer _issuerSite = new(_ => StubHttpServer.Http("404 Not Found"));

        public PostgresServer Postgres { get; } = new();

        /// <summary>The number of requests for the root at the URL in the intermediate certificate.</summary>
        public int Downloads => _issuerSite.Requests.Count;

        private string BundleFile => Path.ChangeExtension(_private.CertificateFile, "bundle");

        /// <summary>Replaces the names of the roots with their files.</summary>
        public string Expand(string text) => text
            .Replace("PUBLIC", _public.CertificateFile, StringComparison.Ordinal)
            .Replace("PRIVATE", _private.CertificateFile, StringComparison.Ordinal)
            .Replace("BUNDLE", BundleFile, StringComparison.Ordinal);

        public async ValueTask InitializeAsync()
        {
            using var root = X509CertificateLoader.LoadCertificateFromFile(_public.CertificateFile);
            await File.WriteAllBytesAsync(Expand("PUBLIC.der"), root.Export(X509ContentType.Cert));
            await File.WriteAllBytesAsync(Expand("PUBLIC.pfx"), root.Export(X509ContentType.Pfx));

            using var intermediate = new TestIssuer(_public, $"{_issuerSite.Address}/root.cer");
            var certificate = intermediate.Issue(includesAddress: true);
            await File.WriteAllTextAsync(BundleFile, Concatenate(_private.CertificateFile, _public.CertificateFile));
            await Postgres.StartAsync();
            await Postgres.EnableTlsAsync(Concatenate(certificate, intermediate.CertificateFile));
        }

        public ValueTask DisposeAsync()
        {
            _public.Dispose();
            _private.Dispose();
            _issuerSite.Dispose();
            return Postgres.DisposeAsync();
        }

        private static string Concatenate(params string[] files) => string.Join('\n', files.Select(File.ReadAllText));
    }
}
