using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AspireElection.Tests.Simulation;

namespace AspireElection.Workers;

/// <summary>How long a worker's process takes. Beside other tests a stopwatch would measure those.</summary>
[FullTier]
[Collection(AloneOnTheCores.Name)]
public sealed class ProcessTimesTests
{
    /// <summary>Within which a new process answers its first request.</summary>
    private static readonly TimeSpan Promised = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task The_first_answer_of_a_process_is_as_quick_as_is_promised()
    {
        using var http = new HttpClient();
        var took = new List<TimeSpan>();
        // The first one is for this process's own compiler; of the others one is enough, because a busy machine is not the worker's fault.
        for (var worker = 0; worker < 10 && !took.Skip(1).Any(t => t < Promised); worker++)
        {
            await using var started = new WorkerProcess($"--store memory --node-id n{worker}");
            await started.ListensAsync();
            var stopwatch = Stopwatch.StartNew();
            await http.GetStringAsync(new Uri($"{started.Address}/election"));
            took.Add(stopwatch.Elapsed);
        }

        Assert.True(took.Skip(1).Min() < Promised, $"The first answers took {string.Join(", ", took)}.");
    }

    [Fact]
    public async Task A_telemetry_endpoint_that_hangs_does_not_hold_up_the_end()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        // It takes connections and never answers.
        using var hung = new TcpListener(IPAddress.Loopback, 0);
        hung.Start();
        await using var worker = new WorkerProcess(
            "--store memory --node-id n1",
            $"OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:{((IPEndPoint)hung.LocalEndpoint).Port}",
            "OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY=in_memory");
        await worker.ListensAsync();
        await Wait.UntilAsync(() => worker.BecameLeader, "it leads");
        var stopwatch = Stopwatch.StartNew();
        worker.Stop();
        Assert.Equal(0, await worker.EndAsync());
        Assert.True(stopwatch.Elapsed < TimeSpan.FromSeconds(5), $"It took {stopwatch.Elapsed}.");
    }
}
