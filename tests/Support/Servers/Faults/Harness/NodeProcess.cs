using System.Diagnostics;
using System.Globalization;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// One process of a node. The events that it prints and its status responses are recorded for the safety checks.
/// </summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    /// <summary>
    /// How often the node's status is polled. The faults suite polls less often than the timing suite to save
    /// CPU. The events that the node prints give the exact interval of every term in both suites.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(TimingBounds.Enforced ? 10 : 30);
    private static readonly TimeSpan PollIntervalAfterError = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly WorkerProcess _process;
    private readonly Recording _recording;
    private readonly CancellationTokenSource _stopping = new();
    private readonly HttpClient _http =
        new(new SocketsHttpHandler { MaxConnectionsPerServer = 1 }) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly Task _polling;
    private volatile ReportedStatus? _lastStatus;

    public NodeProcess(string name, ProcessStartInfo info, IEnumerable<string> variables, Recording recording)
    {
        Name = name;
        _recording = recording;
        _process = new WorkerProcess(info, variables, OnOutputLine);
        _polling = PollAsync();
    }

    /// <summary>The node's label and start count, such as <c>n1#2</c>.</summary>
    public string Name { get; }

    public Uri? Address { get; private set; }

    public bool IsFrozen { get; private set; }

    public bool HasExited => _process.HasExited;

    /// <summary>Whether the process has been signaled to exit. It may still be running.</summary>
    public bool IsExitExpected { get; private set; }

    public ProcessSize? Size => ProcessSize.Of(_process.Id);

    /// <summary>
    /// The latest election status that the node reported, or null before its first response and after the process has
    /// exited.
    /// </summary>
    public ReportedStatus? LastStatus => HasExited ? null : _lastStatus;

    public IReadOnlyList<string> Output => _process.Output;

    public IReadOnlyList<string> Errors => _process.Errors;

    /// <summary>
    /// Returns the leadership and job events that the process has printed since the given time, for failure messages.
    /// </summary>
    public string EventsSince(TimeSpan from) => string.Join(
        '\n',
        Output.Where(l => EventLine.Parse(l) is { } parsed && parsed.At >= from).TakeLast(40).Prepend($"{Name}:"));

    public int Id => _process.Id;

    public Task WaitUntilListeningAsync() => RunClock.UntilAsync(
        () => Address is not null || HasExited,
        StartTimeout,
        () => $"{Name} to listen; its error output: {string.Join('\n', Errors)}");

    /// <summary>Sends SIGKILL and returns the time at which it was sent.</summary>
    public TimeSpan Kill()
    {
        IsExitExpected = true;
        return RecordStop(Send(Signal.Kill));
    }

    /// <summary>Sends SIGTERM and returns the time at which it was sent.</summary>
    public TimeSpan Terminate()
    {
        IsExitExpected = true;
        return Send(Signal.Terminate);
    }

    public TimeSpan Freeze()
    {
        IsFrozen = true;
        return RecordStop(Send(Signal.Stop));
    }

    public TimeSpan Resume()
    {
        IsFrozen = false;
        return Send(Signal.Continue);
    }

    public async Task<int> WaitForExitAsync()
    {
        var code = await _process.WaitForExitAsync();
        RecordStop(RunClock.Now);
        await _polling;
        return code;
    }

    public async Task<string> GetAsync(string path)
    {
        // Use a separate connection, because the polling connection may be waiting for a response.
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(30) };
        return await http.GetStringAsync(new Uri(Address!, path));
    }

    public async Task<int> PostAsync(string path)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(30) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", Node.AdminToken);
        using var response = await http.PostAsync(new Uri(Address!, path), null);
        return (int)response.StatusCode;
    }

    public async ValueTask DisposeAsync()
    {
        IsExitExpected = true;
        await _stopping.CancelAsync();
        if (!HasExited)
            Kill();
        await WaitForExitAsync();
        await _process.DisposeAsync();
        _http.Dispose();
        _stopping.Dispose();
    }

    private TimeSpan Send(int signal)
    {
        var at = RunClock.Now;
        Signal.Send(_process.Id, signal);
        return at;
    }

    /// <summary>
    /// Records that the leader job of a killed, frozen or exited process can no longer write. If the process resumes
    /// later, it learns immediately that its term has ended.
    /// </summary>
    private TimeSpan RecordStop(TimeSpan at)
    {
        _recording.OnProcessStopped(Name, at);
        return at;
    }

    private void OnOutputLine(string line)
    {
        if (line.StartsWith("listening: ", StringComparison.Ordinal))
            Address = new Uri(line["listening: ".Length..]);

        if (EventLine.Parse(line) is not { } parsed)
            return;
        if (parsed.Kind == EventLine.BecameLeader)
            _recording.OnBecameLeader(Name, parsed.At, parsed.Term);
        else if (parsed.Kind is EventLine.Lost or EventLine.LossSignaled)
            _recording.OnLeadershipEnded(Name, parsed.At, parsed.Term);
        else if (parsed.Kind == EventLine.JobStarted)
            _recording.OnJobStarted(Name, parsed.At, parsed.Term);
        else if (parsed.Kind == EventLine.JobEnded)
            _recording.OnJobEnded(Name, parsed.At, parsed.Term);
    }

    /// <summary>Polls the status with one request at a time, so that the responses of a process are ordered.</summary>
    private async Task PollAsync()
    {
        // An exit during the migrations, before the process listens, is a violation too.
        while (Address is null && !HasExited)
            await Task.Delay(PollInterval);

        while (!HasExited && !_stopping.IsCancellationRequested)
        {
            var pause = PollInterval;
            try
            {
                var sent = RunClock.Now;
                var json = await _http.GetByteArrayAsync(new Uri(Address!, "/election"), _stopping.Token);
                var receivedAt = RunClock.Now;
                var response = ReportedStatus.Parse(json);
                _recording.OnStatus(Name, sent, receivedAt, response.Term, response.IsLeader);
                _lastStatus = response;
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (HttpRequestException)
            {
                // The process is about to exit, or was killed during a response.
                pause = PollIntervalAfterError;
            }

            await Task.Delay(pause);
        }

        if (HasExited && !IsExitExpected)
            _recording.AddViolation(
                RunClock.Now,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{Name} exited unexpectedly: {string.Join('\n', Errors.TakeLast(20))}"));
    }
}
