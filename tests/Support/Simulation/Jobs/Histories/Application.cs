using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Partitions.Histories;
using AspireElection.Timing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>The jobs and services that each process of a cluster has, besides its partitioned services.</summary>
internal sealed class Application(Cluster cluster, JobRetry retry)
{
    public const string Periodic = "tick", Manual = "export", Partitioned = "invoices", Service = "consumer";

    private readonly List<(ClusterProcess Process, Leadership Term, CancellationToken Token, string Name)> _active = [];
    private readonly Dictionary<string, long> _pausedAt = [];

    public RunRequests Requests { get; } = new(cluster, repeatsInterruptedRuns: retry.MaxRetries != 0);

    public Backups Backups { get; } = new(cluster);

    public Dictionary<string, long> LastStarts { get; } = [];

    public List<WorkDefinition> DefineLeaderWork(ClusterProcess process) =>
    [
        Define(process, Periodic, JobSchedule.Every(TimeSpan.FromSeconds(1))),
        Define(process, Manual, JobSchedule.Manual),
        new ServiceDefinition(Service, JobRetry.Default, context => (new Consumer(this, process, context), false)),
    ];

    public PartitionDefinition DefinePartitionedJob(ClusterProcess process, PartitionDefinition service) =>
        service with { Work = Define(process, Partitioned, JobSchedule.Manual) };

    public bool IsPaused(string job) => _pausedAt.ContainsKey(job);

    /// <summary>Gives a command on a process, and records a pause once it has returned.</summary>
    public void SetPaused(ClusterProcess process, string job, bool isPaused) =>
        process.Run($"{(isPaused ? "pauses" : "resumes")} {job}", async node =>
        {
            _pausedAt.Remove(job);
            await (isPaused ? node.PauseJobAsync(job) : node.ResumeJobAsync(job));
            if (isPaused)
                _pausedAt[job] = cluster.Now;
        });

    /// <summary>Checks that the work may start, and tracks its token until the result is disposed.</summary>
    public IDisposable OnStarted(ClusterProcess process, string name, Leadership term, CancellationToken token)
    {
        // A process that joins between a restore and its repair cannot know of the pause.
        var couldKnow = !(process.StartedAt > Backups.RestoredAt - cluster.Ticks(0.1) &&
            cluster.Now < Backups.RestoredAt + cluster.Ticks(0.5));
        var retryPeriod = process.Candidate.Context.Times.RetryPeriod;
        if (_pausedAt.TryGetValue(name, out var pausedAt) && cluster.Now > pausedAt + retryPeriod.Ticks && couldKnow)
            cluster.History.Fail(Checkers.PausedWorkDoesNotStart, $"{name} started on {process}");
        LastStarts[name] = cluster.Now;
        var run = (process, term, token, name);
        _active.Add(run);
        return new Undo(() => _active.Remove(run));
    }

    /// <summary>Blocks the thread pool of a process for longer than its trust windows.</summary>
    public void StallPool(ClusterProcess process)
    {
        cluster.Schedule(Tests.Histories.FaultKind.Pause, process.Index, duration: 1.3);
        cluster.After(1.1, $"the dedicated threads of {process} run", () =>
        {
            if (!process.Host.IsAlive)
                return;
            process.Host.Threads.RunDedicatedThreads();
            foreach (var run in _active.Where(run => run.Process == process))
            {
                if (!run.Term.IsTrusted && !run.Token.IsCancellationRequested)
                    cluster.History.Fail(Checkers.TokensNeedNoPool, $"the token of {run.Name} is not canceled");
            }
        });
    }

    private JobDefinition Define(ClusterProcess process, string name, JobSchedule schedule)
    {
        var clock = process.Host.Clock;
        var job = new TestJob(name, schedule, async (context, stopping) =>
        {
            using var active = OnStarted(process, name, context.Leadership, stopping);
            var run = schedule.IsManual ? Requests.OnStarted(name, context) : null;
            var seconds = schedule.IsManual ? cluster.Random.Pick(0.001, 0.5, 3) : 0.01;
            await clock.PauseAsync(TimeSpan.FromSeconds(seconds), stopping);
            // The jobs of every other node return when they are canceled, as the loop of a background service does.
            if (process.Index % 2 == 1)
                stopping.ThrowIfCancellationRequested();
            var isCanceled = stopping.IsCancellationRequested || context.Leadership.Resigning.IsCancellationRequested;
            run?.HasFinished = !isCanceled;
            return JobOutcome.Done;
        });
        return new JobDefinition(
            job with { Retry = retry }, Tests.Histories.History.Election, clock, NullLogger.Instance);
    }

    private sealed class Consumer(Application application, ClusterProcess process, JobContext context) : IHostedService
    {
        private IDisposable? _active;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _active = application.OnStarted(process, Service, context.Leadership, cancellationToken);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            _active!.Dispose();
            return Task.CompletedTask;
        }
    }
}
