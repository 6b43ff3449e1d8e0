using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using System.Security.Cryptography;
using AspireElection.Timing;

namespace AspireElection.Failover;

/// <summary>
/// The liveness channel on Windows and macOS: a named pipe that sends this process's ID to processes of the same user,
/// and then stays open.
/// </summary>
/// <remarks>
/// Without <c>/proc</c>, only a response from the live process proves that it runs on this machine. A missing pipe
/// proves nothing, and a reused process ID looks like a process that has not exited.
/// </remarks>
internal sealed class LivenessPipe : ILivenessChannel
{
    private const PipeOptions Options = PipeOptions.Asynchronous | PipeOptions.CurrentUserOnly;
    private const int MaxKnownProcesses = 500;

    /// <summary>A pipe on Windows has no backlog, so it looks missing while it accepts another follower.</summary>
    private static readonly int[] ConnectDelaysInMilliseconds = [0, 20, 100, 500, 2500];

    private readonly Lazy<string?> _ownName = new(Open);
    private readonly OrderedDictionary<string, Process> _known = [];

    public string? OwnName => _ownName.Value;

    public async Task<Func<bool>?> WaitForCloseAsync(string name)
    {
        if (HasExited(name))
            return () => true;
        try
        {
            await using var pipe = new NamedPipeClientStream(".", PipeName(name), PipeDirection.InOut, Options);
            if (!await TryConnectAsync(pipe))
                return null;
            var id = new byte[sizeof(int)];
            await pipe.ReadExactlyAsync(id);
            Remember(name, Process.GetProcessById(BitConverter.ToInt32(id)));
            return await pipe.ReadAsync(id) == 0 ? () => HasExited(name) : null;
        }
        catch (Exception exception) when (IsSystemError(exception))
        {
            return null;
        }
    }

    public bool HasExited(string name)
    {
        try
        {
            lock (_known)
                return _known.TryGetValue(name, out var process) && process.HasExited;
        }
        catch (Exception exception) when (IsSystemError(exception))
        {
            return false;
        }
    }

    internal static NamedPipeServerStream Listen(string name) => new(
        PipeName(name),
        PipeDirection.InOut,
        NamedPipeServerStream.MaxAllowedServerInstances,
        PipeTransmissionMode.Byte,
        Options);

    private static string PipeName(string name) => $"aspire-election-{name}";

    private static bool IsSystemError(Exception exception) => exception is IOException or UnauthorizedAccessException
        or Win32Exception or ArgumentException or InvalidOperationException or NotSupportedException;

    private static string? Open()
    {
        try
        {
            var name = RandomNumberGenerator.GetHexString(LivenessSocket.Length, lowercase: true);
            var first = Listen(name);
            _ = DetachedTask.Start(() => AcceptAsync(name, first));
            return name;
        }
        catch (Exception exception) when (IsSystemError(exception))
        {
            return null;
        }
    }

    private static async Task AcceptAsync(string name, NamedPipeServerStream first)
    {
        for (var next = first; ;)
        {
            var pipe = next;
            try
            {
                (pipe, next) = (next ?? Listen(name), null);
                await pipe.WaitForConnectionAsync();
                // On macOS, the pipe's socket closes with its last instance.
                next = Listen(name);
                _ = ServeAsync(pipe);
            }
            catch (Exception exception) when (IsSystemError(exception))
            {
                await (pipe?.DisposeAsync() ?? ValueTask.CompletedTask);
                await Task.Delay(TimeSpan.FromSeconds(1), BootClock.Instance);
            }
        }
    }

    /// <summary>Keeps the connection open until the follower exits.</summary>
    private static async Task ServeAsync(NamedPipeServerStream pipe)
    {
        await using var instance = pipe;
        try
        {
            await pipe.WriteAsync(BitConverter.GetBytes(Environment.ProcessId));
            _ = await pipe.ReadAsync(new byte[1]);
        }
        catch (Exception exception) when (IsSystemError(exception))
        {
            // The follower has exited.
        }
    }

    private static async Task<bool> TryConnectAsync(NamedPipeClientStream pipe)
    {
        foreach (var delay in ConnectDelaysInMilliseconds)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(delay), BootClock.Instance);
            try
            {
                // With a longer timeout, the client spins on a thread for every leader on another machine.
                await pipe.ConnectAsync(timeout: 0);
                return true;
            }
            catch (TimeoutException)
            {
                // The pipe is missing or busy.
            }
        }

        return false;
    }

    private void Remember(string name, Process process)
    {
        lock (_known)
        {
            _known[name] = process;
            if (_known.Count > MaxKnownProcesses)
                _known.RemoveAt(0);
        }
    }
}
