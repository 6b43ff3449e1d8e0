using System.Diagnostics;
using System.Globalization;
using AspireElection.Tests.Busy;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Packages;

/// <summary>Creates and runs the worker in <c>PackagedWorker.cs.txt</c>, which uses only the packages.</summary>
internal static class PackagedWorker
{
    /// <summary>Writes the project and returns its folder.</summary>
    public static Task<string> CreateAsync(PackageFeed feed, string name) =>
        CreateAsync(feed, name, ["AspireElection", PackageFeed.Current("Microsoft.Data.Sqlite")]);

    /// <summary>Writes the project with the given packages, and returns its folder.</summary>
    /// <param name="feed">The packages of the checkout.</param>
    /// <param name="name">The name of the project.</param>
    /// <param name="packages">See <see cref="PackageFeed.CreateProjectAsync"/>.</param>
    /// <param name="directives">Preprocessor directives that precede the program.</param>
    public static async Task<string> CreateAsync(
        PackageFeed feed, string name, IEnumerable<string> packages, string directives = "")
    {
        var program = directives + await ReadSourceAsync("PackagedWorker");
        var folder = await feed.CreateProjectAsync(name, "Microsoft.NET.Sdk.Worker", packages, program);
        var busyCommand = Path.Combine(SourceFolder.Root, "tests", "Apps", "FaultNode", "BusyCommand.cs");
        File.Copy(busyCommand, $"{folder}/BusyCommand.cs");
        return folder;
    }

    /// <summary>Asserts that a job that blocks the thread pool finishes, on Redis and on PostgreSQL with TLS.</summary>
    public static async Task FinishBusyJobsAsync(string executable)
    {
        await using var redis = new RedisServer();
        await using var postgres = new PostgresServer();
        await redis.StartAsync();
        await postgres.StartAsync();
        using var certificate = await postgres.EnableTlsAsync();

        await Task.WhenAll(
            FinishAsync("redis", redis.ConnectionString),
            FinishAsync("postgres", $"{postgres.ConnectionString};SSL Mode=Require"));

        Task FinishAsync(string store, string connectionString) =>
            new BusyWorker(store, connectionString) { Executable = executable }.AssertFinishesAsync();
    }

    /// <summary>Reads a <c>.cs.txt</c> file, whose path is relative to this folder and has no extension.</summary>
    public static Task<string> ReadSourceAsync(string path) =>
        File.ReadAllTextAsync(
            Path.Combine(SourceFolder.Root, "tests", "Packaging.Tests", "Packages", $"{path}.cs.txt"));

    /// <summary>
    /// Starts two workers, kills the leader, and waits until the other runs the jobs and the service in a later term.
    /// </summary>
    /// <returns>The output of the surviving worker.</returns>
    public static async Task<IReadOnlyList<string>> FailOverAsync(
        string executable, string store, string connectionString)
    {
        await using var first = Start();
        await using var second = Start();
        WorkerProcess[] workers = [first, second];
        await UntilAsync(
            () => workers.Any(w => Reports(w, "ledger").Any() && Reports(w, "service").Any(r => r.Detail == "2")),
            "a leader writes to the ledger and lists both members");

        var leader = workers.MaxBy(LastToken)!;
        var survivor = workers.Single(w => w != leader);
        Signal.Send(leader.Id, Signal.Kill);
        await leader.WaitForExitAsync();
        var killed = LastToken(leader);

        await UntilAsync(
            () => Later("ledger").Any(log => log.Split(',').Contains($"{killed}")) &&
                Later("scoped").Distinct().Count() > 1 &&
                Later("service").Any(),
            "the survivor reads the killed leader's log, runs a job in two scopes and runs the service");
        survivor.Stop();
        Assert.Equal(0, await survivor.WaitForExitAsync());
        return survivor.Output;

        WorkerProcess Start() => new(
            new ProcessStartInfo(executable, store) { WorkingDirectory = Path.GetDirectoryName(executable) },
            [$"ConnectionStrings__store={connectionString}"]);

        IEnumerable<string> Later(string source) =>
            Reports(survivor, source).Where(r => r.Token > killed).Select(r => r.Detail);

        Task UntilAsync(Func<bool> condition, string description) => Wait.UntilAsync(
            condition,
            $"{store}: {description}",
            () => string.Join('\n', workers.SelectMany(w => w.Output.Take(60).Concat(w.Errors.Take(30)))),
            WorkerProcess.StartTimeout);
    }

    private static long LastToken(WorkerProcess worker) =>
        Reports(worker, "ledger").Select(r => r.Token).DefaultIfEmpty().Max();

    private static IEnumerable<(long Token, string Detail)> Reports(WorkerProcess worker, string source) =>
        worker.Output
            .Select(line => line.Split(' '))
            .Where(words => words.Length == 3 && words[0] == source)
            .Select(words => (long.Parse(words[1], CultureInfo.InvariantCulture), words[2]));
}
