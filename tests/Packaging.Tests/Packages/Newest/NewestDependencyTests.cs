using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>
/// Runs the packages with the newest version of every dependency, which an application can reference before
/// <c>Directory.Packages.props</c> has it. The other suites use the pinned versions and the projects.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed class NewestDependencyTests(PackageFeed feed)
{
    // The tests share the executables, because creating them takes most of their time.
    private static Task<string>? s_worker;
    private static Task<string>? s_inspector;

    private static IEnumerable<string> Assemblies =>
        PackageContentTests.Ids.Except(["AspireElection", "AspireElection.Aspire"]);

    [Fact]
    public Task The_types_and_members_that_the_packages_were_compiled_against_exist() =>
        InspectAsync(["references", .. Assemblies]);

    /// <summary>
    /// The count proves that the members were discovered: 15 of Npgsql, 5 of the Redis client, 1 of EF Core, 4 of .NET,
    /// and the 8 public members that <c>Core</c> finds by name.
    /// </summary>
    [Fact]
    public async Task All_non_public_members_that_the_packages_use_exist() =>
        Assert.Equal("33", await InspectAsync(["non-public", .. Assemblies]));

    [Fact]
    public Task The_members_that_the_packages_find_by_reflection_exist() => InspectAsync("reflection");

    [Fact]
    public Task A_web_application_serves_a_leader_only_endpoint_and_the_election_page() => InspectAsync("page");

    [Theory]
    [InlineData("file")]
    [InlineData("sqlite")]
    [InlineData("context")]
    public async Task A_worker_fails_over_without_a_server(string store)
    {
        using var folder = new LockFolder();
        await FailOverAsync(store, store == "file" ? folder.Path : $"Data Source={folder.Path}/elections.db");
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    [InlineData("postgres-sql")]
    [InlineData("mariadb")]
    [InlineData("etcd")]
    [InlineData("blob")]
    public async Task A_worker_fails_over_on_a_server(string store)
    {
        await using RealServer server = store switch
        {
            "redis" => new RedisServer(),
            "postgres" or "postgres-sql" => new PostgresServer(),
            "mariadb" => new MariaDbServer(),
            "etcd" => new EtcdServer(),
            _ => new AzuriteServer(),
        };
        await server.StartAsync();
        await FailOverAsync(store, server.ConnectionString);
    }

    [Fact]
    public async Task A_worker_fails_over_on_Kubernetes()
    {
        using var folder = new LockFolder();
        await using var server = new KubernetesServer();
        await server.StartWithEtcdAsync();
        await FailOverAsync(
            "kubernetes",
            KubernetesServer.Kubeconfig(folder.Path, server.Port, namespaceName: await server.NewNamespaceAsync()));
    }

    [Fact]
    public async Task A_worker_can_read_the_private_options_and_Sentinel_connection_of_its_Redis_client()
    {
        await using var deployment = new SentinelDeployment();
        await deployment.StartAsync();

        Assert.Contains(
            "The store can read the client's internals.", await FailOverAsync("sentinel", deployment.ConnectionString));
    }

    [Fact]
    public async Task A_worker_copies_the_private_settings_of_its_data_source_and_migrates()
    {
        await using var postgres = new PostgresServer();
        await postgres.StartAsync();

        Assert.Contains(
            "The initializer ran on a dedicated session.",
            await FailOverAsync("postgres-slim", postgres.ConnectionString));
        Assert.Equal(2L, await postgres.QueryAsync("SELECT count(*) FROM items"));
    }

    [Fact]
    public async Task A_worker_finishes_a_job_that_blocks_the_thread_pool() =>
        await PackagedWorker.FinishBusyJobsAsync(await GetWorkerAsync());

    private async Task<string> InspectAsync(params string[] arguments) =>
        await Command.SucceedAsync(await (s_inspector ??= BuildInspectorAsync()), arguments);

    private async Task<IReadOnlyList<string>> FailOverAsync(string store, string connectionString) =>
        await PackagedWorker.FailOverAsync(await GetWorkerAsync(), store, connectionString);

    private Task<string> GetWorkerAsync() => s_worker ??= BuildWorkerAsync();

    private async Task<string> BuildWorkerAsync() => await NewestApplication.BuildAsync(
        await PackagedWorker.CreateAsync(feed, "NewestWorker", NewestApplication.Packages, "#define ALL_PACKAGES\n"));

    private async Task<string> BuildInspectorAsync()
    {
        var program = await PackagedWorker.ReadSourceAsync("Newest/Inspector");
        return await NewestApplication.BuildAsync(
            await feed.CreateProjectAsync("Inspector", "Microsoft.NET.Sdk.Web", NewestApplication.Packages, program));
    }
}
