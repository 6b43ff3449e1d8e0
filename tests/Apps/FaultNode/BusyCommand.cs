using System.Diagnostics;
using System.Globalization;
using System.Net.Security;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace AspireElection.FaultNodes;

/// <summary>
/// An application whose work blocks the whole thread pool from its first line: <c>busy STORE WORK SECONDS</c>. The work
/// is <c>job</c>, <c>migration</c>, <c>service</c> or a number of partitions.
/// </summary>
/// <remarks>It uses only the public API, because tests also compile this file against the packages.</remarks>
internal static class BusyCommand
{
    public const string CommandName = "busy";

    /// <summary>The configuration key of a certificate file that only the application's Redis client trusts.</summary>
    public const string Issuer = "RedisIssuer";

    /// <summary>The configuration key that makes each TLS handshake with Redis wait for a pool thread.</summary>
    public const string ValidateOnPool = "RedisValidateOnPool";

    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().AddProvider(new EventPrinter());
        var election = builder.AddElection("shop", options => options.NodeId = $"node-{Environment.ProcessId}");
        await UseStoreAsync(election, arguments[0], builder.Configuration);
        var work = new BlockingWork(TimeSpan.FromSeconds(int.Parse(arguments[2], CultureInfo.InvariantCulture)));
        AddWork(election, arguments[1], work);
        await builder.Build().RunAsync();
        return 0;
    }

    private static async Task UseStoreAsync(ElectionBuilder election, string store, ConfigurationManager configuration)
    {
        var connectionString = configuration.GetConnectionString("store")!;
        switch (store)
        {
            case "redis" when configuration[Issuer] is { } issuer:
                var options = ConfigurationOptions.Parse(connectionString);
                options.TrustIssuer(issuer);
                election.UseRedis(await ConnectionMultiplexer.ConnectAsync(options));
                break;
            case "redis" when configuration[ValidateOnPool] is not null:
                var validating = ConfigurationOptions.Parse(connectionString);
                validating.CertificateValidation += (_, _, _, errors) =>
                    Task.Run(() => errors == SslPolicyErrors.None).GetAwaiter().GetResult();
                election.UseRedis(await ConnectionMultiplexer.ConnectAsync(validating));
                break;
            case "redis":
                election.UseRedis("store");
                break;
            case "postgres":
                election.UsePostgres("store");
                break;
            default:
                election.UseFile(connectionString);
                break;
        }
    }

    private static void AddWork(ElectionBuilder election, string kind, BlockingWork work)
    {
        switch (kind)
        {
            case "job":
                election.AddLeaderJob(kind, JobSchedule.Once("1"), (_, token) => work.RunAsync(kind, token));
                break;
            case "migration":
                election.AddMigrations<IServiceProvider>((_, token) => work.RunAsync(kind, token), version: "1");
                break;
            case "service":
                election.AddHostedService(_ => new BlockingService(work));
                break;
            default:
                work.Runs = int.Parse(kind, CultureInfo.InvariantCulture);
                election.AddPartitionedJob(
                    "tenants",
                    JobSchedule.Once("1"),
                    work.Runs,
                    (context, token) => work.RunAsync(context.Partition!.Key, token),
                    options => options.MaxConcurrentRuns = work.Runs);
                break;
        }
    }

    /// <summary>Starts one blocking task per item, and ignores its cancellation token.</summary>
    private sealed class BlockingWork(TimeSpan duration)
    {
        private readonly TaskCompletionSource _allStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Stopwatch _blocked = new();
        private int _started;

        /// <summary>How many runs must have started before the pool is blocked.</summary>
        public int Runs { get; set; } = 1;

        public async Task RunAsync(string name, CancellationToken token)
        {
            Console.WriteLine($"started {name}");
            using var whenCanceled = token.Register(() => Console.WriteLine($"canceled {name}"));
            if (Interlocked.Increment(ref _started) == Runs)
                Begin();

            await _allStarted.Task;
            var items = Enumerable.Range(0, Environment.ProcessorCount * 4);
            await Task.WhenAll(items.Select(_ => Task.Run(Block, CancellationToken.None)));
            Console.WriteLine($"finished {name}");
        }

        private void Begin()
        {
            // Otherwise the pool would grow, and might serve the renewals by chance.
            ThreadPool.GetMinThreads(out var threads, out var completionThreads);
            ThreadPool.SetMaxThreads(threads, Math.Max(threads, completionThreads));
            Console.WriteLine("blocking");
            _blocked.Start();
            _allStarted.SetResult();
        }

        private void Block()
        {
            var left = duration - _blocked.Elapsed;
            if (left > TimeSpan.Zero)
                Thread.Sleep(left);
        }
    }

    private sealed class BlockingService(BlockingWork work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            work.RunAsync("service", stoppingToken);
    }

    /// <summary>Prints the library's events as <c>event ID MESSAGE</c>.</summary>
    internal sealed class EventPrinter : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) =>
            categoryName.StartsWith("AspireElection", StringComparison.Ordinal) ? this : NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            Console.WriteLine($"event {eventId.Id} {formatter(state, exception)}");

        public void Dispose()
        {
            // The console stays open.
        }
    }
}
