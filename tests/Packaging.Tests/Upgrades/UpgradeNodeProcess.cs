using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Threading.Channels;
using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Upgrades;

/// <summary>A running node of either build. It executes one command at a time.</summary>
internal sealed class UpgradeNodeProcess : IAsyncDisposable
{
    private readonly Channel<NodeEvent> _responses = Channel.CreateUnbounded<NodeEvent>();
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly Process _process;
    private readonly Task _reading;

    public UpgradeNodeProcess(
        string id,
        NodeBuild build,
        string[] arguments,
        IEnumerable<KeyValuePair<string, string>> variables,
        UpdateJournal journal)
    {
        Id = id;
        var start = new ProcessStartInfo("dotnet", [build.Assembly, id, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in variables)
            start.Environment[name] = value;

        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) => _errors.Enqueue(line.Data ?? "");
        _process.BeginErrorReadLine();
        _reading = ReadOutputAsync(journal);
    }

    public string Id { get; }

    /// <summary>The end of the node's log, for the failure message of a test.</summary>
    public string Log => $"Log of {Id}:\n{string.Join('\n', _errors.TakeLast(30))}";

    /// <summary>Executes a command. When it returns, the journal has all earlier events of this node.</summary>
    public async Task<string?> SendAsync(string command)
    {
        if (!_process.HasExited)
            await _process.StandardInput.WriteLineAsync(command);
        if (!await _responses.Reader.WaitToReadAsync().AsTask().WaitAsync(MixedCluster.WaitTimeout))
        {
            await _process.WaitForExitAsync().WaitAsync(MixedCluster.WaitTimeout);
            Assert.Fail($"{Id} exited with code {_process.ExitCode} instead of executing '{command}'.\n{Log}");
        }

        var response = await _responses.Reader.ReadAsync();
        Assert.True(response.Kind == NodeEventKind.Completed, $"'{command}' failed on {Id}: {response.Value}\n{Log}");
        return response.Value;
    }

    /// <summary>Returns the result of a command, or null if the node could not read the store.</summary>
    public async Task<T?> QueryAsync<T>(string command)
        where T : class =>
        await SendAsync(command) is { } json ? JsonSerializer.Deserialize<T>(json) : null;

    /// <summary>Stops the node gracefully. When it returns, the journal has all events of this node.</summary>
    public async Task StopAsync()
    {
        _process.StandardInput.Close();
        await Task.WhenAll(_process.WaitForExitAsync(), _reading).WaitAsync(MixedCluster.WaitTimeout);
        Assert.True(_process.ExitCode == 0, $"{Id} exited with code {_process.ExitCode}.\n{Log}");
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private async Task ReadOutputAsync(UpdateJournal journal)
    {
        try
        {
            while (await _process.StandardOutput.ReadLineAsync() is { } line)
            {
                var printed = NodeEvent.Parse(line);
                if (printed.Kind is NodeEventKind.Completed or NodeEventKind.Failed)
                    _responses.Writer.TryWrite(printed);
                else
                    journal.Add(printed);
            }

            _responses.Writer.Complete();
        }
        catch (JsonException exception)
        {
            _responses.Writer.Complete(exception);
            throw;
        }
    }
}
