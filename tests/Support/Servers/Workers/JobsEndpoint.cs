namespace AspireElection.Tests.Workers;

/// <summary>Reads a worker's <c>/jobs</c>, which responds with 503 if a busy machine delays its store by 2 s.</summary>
internal static class JobsEndpoint
{
    /// <summary>Waits until the worker reads its store in time, and returns the JSON. Any other error fails.</summary>
    public static async Task<string> GetJobsJsonAsync(this HttpClient worker)
    {
        var body = "";
        await Wait.UntilAsync(TryReadAsync, "the worker lists its jobs", () => body, TimeSpan.FromMinutes(1));
        return body;

        async Task<bool> TryReadAsync()
        {
            using var response = await worker.GetAsync("/jobs");
            body = await response.Content.ReadAsStringAsync();
            if (response.IsSuccessStatusCode)
                return true;

            Assert.Contains("cannot be read: no response within", body, StringComparison.Ordinal);
            return false;
        }
    }
}
