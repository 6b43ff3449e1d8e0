using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>
/// Runs two terms of a private in-memory election while the host's candidates wait in the queue. Otherwise JIT
/// compilation would add tens of milliseconds to the first failover or handover.
/// </summary>
/// <remarks>
/// The warm-up runs once per host. It is invisible to metrics, traces, logs, health checks, stores and other members,
/// and its failure only makes the first term slower.
/// </remarks>
internal sealed class WarmUp(ElectionRuntime runtime) : IDisposable
{
    private const string Name = "rehearsal";
    private const int TermCount = 2;

    /// <summary>Delays the warm-up, so that the real candidates join their queues first.</summary>
    private static readonly TimeSpan StartDelay = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private ElectionOptions? _template;
    private Task? _jobRecords;

    /// <summary>The number of warm-up terms completed so far.</summary>
    public int CompletedTerms { get; private set; }

    /// <summary>Completes when the warm-up ends. Never faults.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// Registers an election. The warm-up copies the durations of the first election that enables it, so that its
    /// timers fire no more often than that election's.
    /// </summary>
    public void Register(ElectionOptions options) => _template ??= options.WarmUp ? options : null;

    /// <summary>
    /// Compiles the parsers of job records while the store connects. A start that waits for its migrations would
    /// otherwise do that after its first read. The thread pool is left to the store's client.
    /// </summary>
    public void PrepareJobRecords() => _jobRecords ??= runtime.Threads.StartLongRunning(static () =>
    {
        _ = JobState.FromJson("{}");
        _ = PastRun.FromJson("[{}]");
        _ = JobRecord.ParseVersions("[]");
        return Task.CompletedTask;
    });

    /// <summary>Starts the warm-up in the background if any election enables it.</summary>
    public void Start()
    {
        if (_template is { } template)
            Completion = runtime.Threads.Start(() => RunAsync(template));
    }

    public void Stop() => runtime.Threads.Cancel(_stop);

    public void Dispose() => _stop.Dispose();

    private async Task RunAsync(ElectionOptions template)
    {
        try
        {
            await Task.Delay(StartDelay, runtime.Clock, _stop.Token);
            await RunTermsAsync(template, _stop.Token);
        }
        catch (Exception)
        {
            // Either the host is stopping, or the runtime failed in a way that the real election will also report. The
            // only consequence is a slower first term.
        }
    }

    private async Task RunTermsAsync(ElectionOptions template, CancellationToken stopping)
    {
        var clock = runtime.Clock;
        await using var store = new YieldingStore(new InProcessStore(clock));
        var options = new ElectionOptions
        {
            NodeId = Name,
            LeaseDuration = template.LeaseDuration,
            RenewPeriod = template.RenewPeriod,
            Margin = template.Margin,
            RetryPeriod = template.RetryPeriod,
            NodeTimeout = template.NodeTimeout,
        };
        options.Callbacks.BecameLeader = static _ => { };
        options.Callbacks.LostLeadership = static (_, _) => { };
        await using var candidate = new Candidate(
            Name, store, options, DiscardingLogger.Instance, runtime with { Random = new Random(TermCount) },
            CandidatePurpose.WarmUp);
        var job = new Job(template.LeaseDuration);
        WorkDefinition[] work = [new JobDefinition(job, Name, clock, DiscardingLogger.Instance)];
        // The semaphore is not disposed, because a handover note may still be in flight.
        WorkloadFactory.AddLeaderWork(
            candidate, candidate.Work.CreateContext(work, clock), work, null, options, new SemaphoreSlim(1));
        while (CompletedTerms < TermCount)
        {
            await candidate.UntilLeadingAsync(stopping).WaitAsync(StepTimeout, clock, stopping);
            await job.Ran.WaitAsync(StepTimeout, clock, stopping);
            // Force a renewal before resigning, so that the warm-up compiles both the renewal and the resignation code.
            candidate.Context.Node.Doubt();
            await candidate.ResignAsync(CancellationToken.None).WaitAsync(StepTimeout, clock, stopping);
            CompletedTerms++;
        }
    }

    /// <summary>An empty job that is due immediately.</summary>
    private sealed class Job(TimeSpan period) : ILeaderJob
    {
        private readonly TaskCompletionSource _ran = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Ran => _ran.Task;

        public string Name => WarmUp.Name;

        public JobSchedule Schedule { get; } = JobSchedule.Every(period);

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            _ran.TrySetResult();
            return Task.FromResult(JobOutcome.Done);
        }
    }

    /// <summary>Formats each message, so that the formatters are compiled, and discards it.</summary>
    private sealed class DiscardingLogger : ILogger
    {
        public static readonly DiscardingLogger Instance = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            formatter(state, exception);
    }
}
