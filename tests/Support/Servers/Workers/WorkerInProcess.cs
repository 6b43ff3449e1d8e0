using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using AspireElection.DemoPlumbing;
using AspireElection.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Workers;

/// <summary>Runs a real worker in the test process, on a free port.</summary>
internal sealed class WorkerInProcess : IAsyncDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private readonly LineWriter _lines;
    private readonly WebApplication _app;

    /// <summary>A developer's shell may define PORT or LOCK_NAME for another application.</summary>
    static WorkerInProcess()
    {
        foreach (var setting in Setting.OfWorker)
            Environment.SetEnvironmentVariable(setting.Variable, null);
    }

    private WorkerInProcess(string[] arguments)
    {
        _lines = new LineWriter(Output);
        _app = TestWorker.Build(arguments, extend: election => election.Services.AddSingleton(_lines));
    }

    public CapturedOutput Output { get; } = new();

    public HttpClient Http { get; } = new() { Timeout = RequestTimeout };

    public IServiceProvider Services => _app.Services;

    /// <summary>Starts a worker with the specified flags and environment variables (<c>NAME=value</c>).</summary>
    public static async Task<WorkerInProcess> StartAsync(string flags, params string[] variables)
    {
        var worker = new WorkerInProcess(ToHostArguments(flags, variables));
        await worker._app.StartAsync();
        // Use the bound port, because the advertised address may be different.
        worker.Http.BaseAddress = new Uri($"http://127.0.0.1:{BindingAddress.Parse(worker._app.Urls.First()).Port}");
        return worker;
    }

    /// <summary>Starts a worker and waits until it is the leader.</summary>
    public static async Task<WorkerInProcess> StartLeaderAsync(string flags, params string[] variables)
    {
        var worker = await StartAsync(flags, variables);
        try
        {
            await worker.WaitUntilLeaderAsync();
            return worker;
        }
        catch
        {
            await worker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Passes the variables as arguments too, because the environment belongs to the whole process.</summary>
    public static string[] ToHostArguments(string flags, params string[] variables) =>
    [
        .. variables.Select(variable => variable.Split('=', 2))
            .Where(pair => pair[1].Length > 0)
            .Select(pair => $"--{new Setting(null, pair[0], "").Key}={pair[1]}"),
        .. CommandLine.Worker.Translate(SplitArguments(flags)),
    ];

    public async Task<JsonElement> JsonAsync(string path)
    {
        using var parsed = JsonDocument.Parse(await Http.GetStringAsync(path));
        return parsed.RootElement.Clone();
    }

    /// <summary>Returns the first election in the response to <c>GET /election</c>.</summary>
    public async Task<JsonElement> ElectionAsync() => (await JsonAsync("/election"))[0];

    public async Task<JsonElement> JobsAsync() => JsonElement.Parse(await Http.GetJobsJsonAsync());

    public async Task<JsonElement> JobAsync(string job) =>
        (await JobsAsync()).EnumerateArray().Single(j => j.GetProperty("job").GetString() == job);

    public Task WaitForMembersAsync(int count) =>
        Wait.UntilAsync(
            async () => (await ElectionAsync()).GetProperty("members").GetArrayLength() == count, $"{count} members");

    public async Task<(int Status, string Text)> GetAsync(string path)
    {
        using var response = await Http.GetAsync(path);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<int> PostAsync(string path, string? token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path);
        if (token is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using var response = await Http.SendAsync(request);
        return (int)response.StatusCode;
    }

    public Task WaitUntilLeaderAsync() =>
        Wait.UntilAsync(async () => (await GetAsync("/leader")).Status == 200, "the worker leads");

    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        _lines.Dispose();
        Http.Dispose();
        await Output.DisposeAsync();
    }

    /// <summary>
    /// Splits a command line at spaces outside double quotes, because the path of the temporary directory can contain
    /// spaces.
    /// </summary>
    private static string[] SplitArguments(string flags) =>
        [
            .. flags.Split('"').SelectMany((part, index) =>
                index % 2 == 1 ? [part] : part.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
        ];
}

/// <summary>A stream that captures a worker's standard output as lines.</summary>
internal sealed class CapturedOutput : MemoryStream
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyList<string> Lines => [.. _lines];

    public override void Write(ReadOnlySpan<byte> buffer) =>
        _lines.Enqueue(Encoding.UTF8.GetString(buffer).TrimEnd('\n'));
}
