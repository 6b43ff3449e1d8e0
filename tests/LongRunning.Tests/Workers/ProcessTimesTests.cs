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
