using System.Diagnostics;

namespace AspireElection.Benchmarks.FirstStart;

/// <summary>A clone of the current commit with empty NuGet caches, in which the README's commands are timed.</summary>
internal sealed class FreshClone(string folder, CancellationToken stop)
{
    private const string WorkerLinePrefix = "worker: ";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(20);

    private string Checkout => Path.Combine(folder, "checkout");

    public async Task CreateAsync()
    {
        using var git = new Command(new ProcessStartInfo("git", ["clone", "--quiet", Folders.Root, Checkout]));
        await git.WaitForSuccessAsync(s_timeout, stop);

        // The compiler server that has just built the benchmark would be faster than a newly started one.
        using var shutdown = new Command(CreateDotnetCommand("build-server", "shutdown"));
        await shutdown.WaitForSuccessAsync(s_timeout, stop);
    }

    /// <summary>The embedded servers make the time independent of what this machine has besides the SDK.</summary>
    public Task<TimeSpan> TimeDemoAsync() => TimeStartAsync("AppHost", "--", "--servers", "embedded");

    public Task<TimeSpan> TimeEmptyApplicationAsync() => TimeStartAsync("benchmarks/EmptyApplication/EmptyAppHost");

    /// <summary>Returns the time that <c>dotnet test</c> takes to pass.</summary>
    public async Task<TimeSpan> TimeTestsAsync()
    {
        var startedAt = Stopwatch.GetTimestamp();
        using var tests = new Command(CreateDotnetCommand("test"));
        await tests.WaitForSuccessAsync(s_timeout, stop);
        return Stopwatch.GetElapsedTime(startedAt);
    }

    /// <summary>Returns the time until a worker of an AppHost serves its products, and stops the AppHost.</summary>
    private async Task<TimeSpan> TimeStartAsync(params string[] projectAndArguments)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var workerAddress = new TaskCompletionSource<string>();
        var startedAt = Stopwatch.GetTimestamp();

        var info = CreateDotnetCommand(["run", "--project", .. projectAndArguments]);
        using var demo = new Command(info, line =>
        {
            if (line.StartsWith(WorkerLinePrefix, StringComparison.Ordinal))
                workerAddress.TrySetResult(line[WorkerLinePrefix.Length..]);
        });
        await demo.WaitUntilAsync(() => Task.FromResult(workerAddress.Task.IsCompleted), s_timeout, stop);

        var products = $"{await workerAddress.Task}/products";
        await demo.WaitUntilAsync(() => RespondsAsync(http, products), s_timeout, stop);
        var elapsed = Stopwatch.GetElapsedTime(startedAt);

        await demo.StopAsync(stop);
        return elapsed;
    }

    private async Task<bool> RespondsAsync(HttpClient http, string address)
    {
        try
        {
            using var response = await http.GetAsync(address, stop);
            return response.IsSuccessStatusCode;
        }
        catch (Exception exception) when (exception is HttpRequestException or { InnerException: TimeoutException })
        {
            return false;
        }
    }

    private ProcessStartInfo CreateDotnetCommand(params string[] arguments) => new("dotnet", arguments)
    {
        WorkingDirectory = Checkout,
        Environment =
        {
            ["NUGET_PACKAGES"] = Path.Combine(folder, "packages"),
            ["NUGET_HTTP_CACHE_PATH"] = Path.Combine(folder, "http-cache"),
        },
    };
}
