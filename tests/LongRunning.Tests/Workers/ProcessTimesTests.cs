using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace AspireElection.Tests.Workers;

/// <summary>
/// Measures the latency of a worker process. These tests run alone, because parallel tests would distort the timings.
/// </summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class ProcessTimesTests
{
    /// <summary>The time within which a new process must respond to its first request.</summary>
    private static readonly TimeSpan MaxFirstResponseTime = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task A_new_process_responds_to_its_first_request_within_100_ms()
    {
        using var http = new HttpClient();
        var durations = new List<TimeSpan>();
        // The first worker only warms up the test process. One fast response from a later worker is enough, because
        // slow ones may be caused by a busy machine.
        for (var worker = 0; worker < 10 && !durations.Skip(1).Any(t => t < MaxFirstResponseTime); worker++)
        {
            await using var started = new WorkerProcess($"--store memory --node-id n{worker}");
            await started.WaitUntilListeningAsync();
            var stopwatch = Stopwatch.StartNew();
            await http.GetStringAsync(new Uri($"{started.Address}/election"));
            durations.Add(stopwatch.Elapsed);
        }

        Assert.True(
            durations.Skip(1).Min() < MaxFirstResponseTime,
            $"The first responses took {string.Join(", ", durations)}.");
    }

    [Fact]
    public async Task An_unresponsive_telemetry_endpoint_does_not_delay_shutdown()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        // This endpoint accepts connections and never responds.
        using var hung = new TcpListener(IPAddress.Loopback, 0);
        hung.Start();
        await using var worker = new WorkerProcess(
            "--store memory --node-id n1",
            $"OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:{((IPEndPoint)hung.LocalEndpoint).Port}",
            "OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY=in_memory");
        await worker.WaitUntilListeningAsync();
        await Wait.UntilAsync(() => worker.BecameLeader, "the worker leads");
        var stopwatch = Stopwatch.StartNew();
        worker.Stop();
        Assert.Equal(0, await worker.WaitForExitAsync());
        Assert.True(stopwatch.Elapsed < TimeSpan.FromSeconds(5), $"Shutdown took {stopwatch.Elapsed}.");
    }
}
