using System.Diagnostics;
using System.Globalization;
using AspireElection.Workers;

namespace AspireElection.Faults.Harness;

/// <summary>One process of a node. Its event lines and status responses are added to the recording.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    /// <summary>
    /// The second tier samples less often to save CPU. The event lines give the exact interval of every term in both
    /// tiers.
    /// </summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(TimingBounds.Enforced ? 10 : 30);
    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);

    private readonly WorkerProcess _process;
    private readonly Recording _recording;
    private readonly CancellationTokenSource _ending = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { MaxConnectionsPerServer = 1 }) { Timeout = Timeout.InfiniteTimeSpan };
    private volatile ElectionAnswer? _last;
    private Task _asking = Task.CompletedTask;

    public NodeProcess(string name, ProcessStartInfo info, IEnumerable<string> variables, Recording recording)
    {
        Name = name;
        _recording = recording;
        _process = new WorkerProcess(info, variables, Hear);
    }

    /// <summary>The node's label and start count, such as <c>n1#2</c>.</summary>
    public string Name { get; }

    public Uri? Address { get; private set; }

    public bool IsFrozen { get; private set; }

    public bool HasEnded => _process.HasEnded;

    /// <summary>Whether the process has been signaled to exit. It may still be running.</summary>
    public bool IsToEnd { get; private set; }

    public ProcessSize? Size => ProcessSize.Of(_process.Id);

    /// <summary>The latest status, or null before the first response and after the process has exited.</summary>
    public ElectionAnswer? Last => HasEnded ? null : _last;

    public IReadOnlyList<string> Output => _process.Output;

    public IReadOnlyList<string> Errors => _process.Errors;

    /// <summary>Returns the event lines printed since the given time, for failure messages.</summary>
    public string SaidSince(TimeSpan from) => string.Join(
        '\n', Output.Where(l => EventLine.Parse(l) is { } said && said.At >= from).TakeLast(40).Prepend($"{Name}:"));

    public int Id => _process.Id;

    public Task ListensAsync() => RunClock.UntilAsync(
        () => Address is not null || HasEnded, StartLimit, () => $"{Name} to listen; its error output: {string.Join('\n', Errors)}");

    /// <summary>Sends SIGKILL and returns the time at which it was sent.</summary>
    public TimeSpan Kill()
    {
        IsToEnd = true;
        return Stopped(Send(Signal.Kill));
    }

    /// <summary>Sends SIGTERM and returns the time at which it was sent.</summary>
    public TimeSpan Terminate()
    {
        IsToEnd = true;
        return Send(Signal.Terminate);
    }

    public TimeSpan Freeze()
    {
        IsFrozen = true;
        return Stopped(Send(Signal.Stop));
    }

    public TimeSpan Continue()
    {
        IsFrozen = false;
        return Send(Signal.Continue);
    }

    public async Task<int> EndAsync()
    {
        var code = await _process.EndAsync();
        Stopped(RunClock.Now);
        await _asking;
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
        using var answer = await http.PostAsync(new Uri(Address!, path), null);
        return (int)answer.StatusCode;
    }

    public async ValueTask DisposeAsync()
    {
        IsToEnd = true;
        await _ending.CancelAsync();
        if (!HasEnded)
            Kill();
        await EndAsync();
        await _process.DisposeAsync();
        _http.Dispose();
        _ending.Dispose();
    }

    private TimeSpan Send(int signal)
    {
        var at = RunClock.Now;
        Signal.Send(_process.Id, signal);
        return at;
    }

    /// <summary>
    /// Records that the job can no longer write. If the process resumes later, it learns immediately that its term has
    /// ended.
    /// </summary>
    private TimeSpan Stopped(TimeSpan at)
    {
        _recording.Stopped(Name, at);
        return at;
    }

    private void Hear(string line)
    {
        if (line.StartsWith("listening: ", StringComparison.Ordinal))
        {
            Address = new Uri(line["listening: ".Length..]);
            _asking = AskAsync();
        }

        if (EventLine.Parse(line) is not { } said)
            return;
        if (said.What == EventLine.Became)
            _recording.Became(Name, said.At, said.Term);
        else if (said.What is EventLine.Lost or EventLine.ToldLost)
            _recording.Ended(Name, said.At, said.Term);
        else if (said.What == EventLine.JobStarted)
            _recording.JobBegan(Name, said.At, said.Term);
        else if (said.What == EventLine.JobEnded)
            _recording.JobEnded(Name, said.At, said.Term);
    }

    /// <summary>Polls the status with one request at a time, so that the responses of a process are ordered.</summary>
    private async Task AskAsync()
    {
        while (!HasEnded && !_ending.IsCancellationRequested)
        {
            var pause = Pause;
            try
            {
                var sent = RunClock.Now;
                var json = await _http.GetByteArrayAsync(new Uri(Address!, "/election"), _ending.Token);
                var answered = RunClock.Now;
                var answer = ElectionAnswer.Parse(json);
                _recording.Answered(Name, sent, answered, answer.Term, answer.IsLeader);
                _last = answer;
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (HttpRequestException)
            {
                // The process is about to exit, or was killed during a response.
                pause = PauseAfterError;
            }

            await Task.Delay(pause);
        }

        if (HasEnded && !IsToEnd)
            _recording.Found(RunClock.Now, string.Create(CultureInfo.InvariantCulture, $"{Name} exited unexpectedly: {string.Join(' ', Errors.TakeLast(5))}"));
    }
}
