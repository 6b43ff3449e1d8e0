using System.Diagnostics;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A test node that persists across process restarts, with its start command and its TCP proxy to the store's server.
/// </summary>
internal sealed class Node(
    string nodeId,
    string label,
    TcpProxy? proxy,
    Func<Node, (ProcessStartInfo Info, string[] Variables)> start,
    Recording recording)
    : IAsyncDisposable
{
    public const string AdminToken = "admin-token-of-the-faults";

    private NodeProcess? _process;
    private int _startCount;

    public string NodeId => nodeId;

    /// <summary>A name that distinguishes nodes with the same ID.</summary>
    public string Label => label;

    /// <summary>The proxy to the store's server. Throws if the store has no server.</summary>
    public TcpProxy Proxy =>
        proxy ?? throw new InvalidOperationException("This store has no server, so the node has no proxy.");

    public TcpProxy? ProxyOrNull => proxy;

    public NodeProcess Process => _process ?? throw new InvalidOperationException($"{nodeId} was not started.");

    public bool IsRunning => _process is { HasExited: false };

    public bool IsLeader => _process is { IsFrozen: false, LastStatus.IsLeader: true };

    /// <summary>Starts the node, and waits until it listens, which it does after its migrations.</summary>
    public async Task StartAsync()
    {
        await LaunchAsync();
        await Process.WaitUntilListeningAsync();
    }

    /// <summary>Starts a process for the node, replacing its previous process if it has one.</summary>
    public async Task LaunchAsync()
    {
        if (_process is { } before)
        {
            _process = null;
            await before.DisposeAsync();
        }

        var (info, variables) = start(this);
        _process = new NodeProcess($"{label}#{++_startCount}", info, variables, recording);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        if (proxy is not null)
            await proxy.DisposeAsync();
    }
}
