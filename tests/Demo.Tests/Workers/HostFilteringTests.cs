namespace AspireElection.Tests.Workers;

/// <summary>Tests the worker's protection against DNS rebinding.</summary>
[Suite(TestSuite.Smoke)]
public sealed class HostFilteringTests
{
    [Fact]
    public async Task Election_details_are_served_only_for_allowed_host_names()
    {
        await using var worker = await WorkerInProcess.StartLeaderAsync(
            "--store memory --node-id n1 --address node.example.net --hosts *.example.org");
        foreach (var allowed in new[]
        {
            "localhost:80", "127.0.0.1", "10.1.2.3:8080", "[::1]:80", "worker-1", "worker.dev.localhost",
            "node.example.net", "a.example.org",
        })
            Assert.Equal((allowed, 200), (allowed, await GetStatusAsync("/election", allowed)));
        Assert.Equal(400, await GetStatusAsync("/election", ""));
        foreach (var foreign in new[] { "elsewhere.example", "127.0.0.1.example", "example.org" })
        {
            Assert.Equal((foreign, 400), (foreign, await GetStatusAsync("/election", foreign)));
            Assert.Equal((foreign, 400), (foreign, await GetStatusAsync("/jobs", foreign)));
            // Load balancers may use any host name, and /leader reveals no details.
            Assert.Equal((foreign, 200), (foreign, await GetStatusAsync("/leader", foreign)));
        }

        async Task<int> GetStatusAsync(string path, string host) => (int)await worker.Http.StatusAsync(path, host);
    }
}
