using System.Security.Cryptography.X509Certificates;
using AspireElection.FaultNodes;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.ConnectionStrings;

/// <summary>
/// Connects to a server whose certificate comes from an intermediate issuer under the root PUBLIC. The application is a
/// separate process, whose system trusts that root. PRIVATE is another root, and BUNDLE has both.
/// </summary>
public sealed class RootCertificateTests(RootCertificateTests.PublicServer server)
    : IClassFixture<RootCertificateTests.PublicServer>
{
    private static bool IsNpgsql9 => typeof(NpgsqlConnection).Assembly.GetName().Version!.Major == 9;

    [Theory]
    [InlineData("sslmode=verify-ca&sslrootcert=PRIVATE", null, null)]
    [InlineData("sslmode=verify-full&sslrootcert=PRIVATE", "system", null)]
    [InlineData("sslmode=require sslrootcert=PRIVATE", null, null)]
    [InlineData("sslmode=require", "PRIVATE", "PUBLIC")]
    [InlineData("sslmode=verify-ca", null, "PRIVATE")]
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
    [InlineData("PUBLIC")]
    [InlineData("BUNDLE")]
    public async Task A_root_in_a_PEM_file_is_not_downloaded(string file) =>
        Assert.Equal(0, await CountDownloadsAsync(file));

    /// <summary>Npgsql 10 reads every file that is not PEM as PFX.</summary>
    [Fact]
    public async Task A_root_in_a_DER_file_is_not_downloaded_but_only_Npgsql_9_accepts_it()
    {
        var before = server.Downloads;

        var outcome = await MigrateAsync("postgres", "sslmode=verify-full&sslrootcert=PUBLIC.der", null, null);

        Assert.Contains(IsNpgsql9 ? MigrateCommand.Migrated : "handshake", outcome);
        Assert.Equal(before, server.Downloads);
    }

    [Fact]
    public async Task A_root_in_a_PFX_file_is_accepted_although_Npgsql_9_tries_to_download_it() =>
        Assert.Equal(IsNpgsql9, await CountDownloadsAsync("PUBLIC.pfx") > 0);

    /// <summary>Npgsql 10 trusts only the file that it finds, and takes "system" for the name of one.</summary>
    [Theory]
    [InlineData("sslmode=verify-full", "system", null)]
    [InlineData("sslrootcert=system", null, "PRIVATE")]
    [InlineData("SSL Mode=VerifyFull;Root Certificate=PRIVATE", null, null)]
    public async Task The_driver_decides_for_the_system_root_and_for_its_own_format(
        string parameters, string? variable, string? defaultFile)
    {
        var outcome = await MigrateAsync("postgres", parameters, variable, defaultFile);

        Assert.Matches(IsNpgsql9 ? MigrateCommand.Migrated : "handshake|Could not find file", outcome);
    }

    private async Task<int> CountDownloadsAsync(string file)
    {
        var before = server.Downloads;
        var outcome = await MigrateAsync("postgres", $"sslmode=verify-full&sslrootcert={file}", null, null);
        Assert.Equal(MigrateCommand.Migrated, outcome);
        return server.Downloads - before;
    }

    private async Task<string> MigrateAsync(string store, string parameters, string? variable, string? defaultFile)
    {
        using var home = new LockFolder();
        if (defaultFile is not null)
            File.Copy(server.Expand(defaultFile), $"{Directory.CreateDirectory($"{home.Path}/.postgresql")}/root.crt");

        var application = Path.Combine(AppContext.BaseDirectory, "FaultNode.dll");
        return await Command.SucceedAsync(
            "dotnet",
            [application, MigrateCommand.CommandName, store, server.Expand(CreateConnectionString(parameters))],
            ("HOME", home.Path),
            ("SSL_CERT_FILE", server.Expand("PUBLIC")),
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
