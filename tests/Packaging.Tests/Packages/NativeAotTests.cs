using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Packages;

/// <summary>Publishes a worker from the packages with Native AOT, and runs it on real servers.</summary>
/// <remarks>The native compiler needs every core, so these tests run alone.</remarks>
[Collection(ExclusiveMachine.Name)]
public sealed class NativeAotTests(PackageFeed feed) : IClassFixture<PackageFeed>
{
    // The rows share one executable, because compiling it takes most of their time.
    private static Task<(string Executable, string Output)>? s_publishing;

    [Fact]
    public async Task Publishing_reports_no_warning_from_the_library()
    {
        var (executable, output) = await PublishAsync();

        Assert.False(File.Exists($"{executable}.dll"), "The worker was not compiled to native code.");
        Assert.DoesNotContain(
            output.Split('\n'),
            line => line.Contains("warning", StringComparison.Ordinal) &&
                line.Contains("AspireElection", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task A_native_worker_fails_over_on_the_file_store()
    {
        using var folder = new LockFolder();
        await FailOverAsync("file", folder.Path);
    }

    [Fact]
    public async Task A_native_worker_fails_over_on_SQLite()
    {
        using var folder = new LockFolder();
        await FailOverAsync("sqlite", $"Data Source={folder.Path}/elections.db");
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    [InlineData("etcd")]
    public async Task A_native_worker_fails_over_on_a_server(string store)
    {
        await PublishAsync();
        await using RealServer server = store switch
        {
            "redis" => new RedisServer(),
            "postgres" => new PostgresServer(),
            _ => new EtcdServer(),
        };
        await server.StartAsync();
        var output = await FailOverAsync(store, server.ConnectionString);
        Assert.Equal(store == "redis", output.Contains("The shared catalog has tea."));
    }

    [Fact]
    public async Task A_native_worker_can_read_the_Sentinel_connection_of_its_client()
    {
        await PublishAsync();
        await using var deployment = new SentinelDeployment();
        await deployment.StartAsync();

        Assert.Contains(
            "The store can read the client's internals.", await FailOverAsync("sentinel", deployment.ConnectionString));
    }

    [Fact]
    public async Task A_native_worker_migrates_with_a_slim_data_source_and_keeps_its_password_provider_and_initializer()
    {
        await PublishAsync();
        await using var postgres = new PostgresServer();
        await postgres.StartAsync();

        Assert.Contains(
            "The initializer ran on a dedicated session.",
            await FailOverAsync("postgres-slim", postgres.ConnectionString));
        Assert.Equal(2L, await postgres.QueryAsync("SELECT count(*) FROM items"));
    }

    [Fact]
    public async Task A_native_worker_finishes_a_job_that_blocks_the_thread_pool() =>
        await PackagedWorker.FinishBusyJobsAsync((await PublishAsync()).Executable);

    private static bool IsOnPath(string tool) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(f => File.Exists(Path.Combine(f, tool)));

    private async Task<IReadOnlyList<string>> FailOverAsync(string store, string connectionString) =>
        await PackagedWorker.FailOverAsync((await PublishAsync()).Executable, store, connectionString);

    private Task<(string Executable, string Output)> PublishAsync()
    {
        Assert.SkipUnless(IsOnPath("clang") || IsOnPath("gcc"), "Native AOT needs clang or gcc on PATH.");
        return s_publishing ??= CompileAsync();

        async Task<(string, string)> CompileAsync()
        {
            var folder = await PackagedWorker.CreateAsync(feed, "Native");
            // The clients' warnings must not fail the build, and each warning must name the method that causes it.
            var output = await Command.SucceedAsync(
                "dotnet",
                [
                    "publish", folder, "-o", $"{folder}/out", "--use-current-runtime", "-p:PublishAot=true",
                    "-p:IlcTreatWarningsAsErrors=false", "-p:TrimmerSingleWarn=false", "-p:DebugType=none",
                    "-p:StripSymbols=false",
                ]);
            return ($"{folder}/out/Native", output);
        }
    }
}
