using System.Runtime.CompilerServices;

namespace AspireElection.Timing;

/// <summary>
/// Schedules application code, and the parts of an election that must not depend on a free pool thread. The simulation
/// replaces it, to run everything on one thread in a reproducible order.
/// </summary>
internal abstract class ElectionThreads
{
    /// <summary>How many reports may block at the same time before further ones wait.</summary>
    private const int MaxBlockedReports = 32;

    /// <summary>The implementation that uses real threads.</summary>
    public static ElectionThreads Default { get; } = new ProcessThreads(BootClock.Instance) { IsDefault = true };

    /// <summary>Whether these are the threads of <see cref="Default"/>, possibly with a host's cultures.</summary>
    public bool IsDefault { get; private init; }

    /// <inheritdoc cref="PoolMonitor.StarvedAt"/>
    public virtual long PoolStarvedAt => long.MinValue;

    /// <inheritdoc cref="PoolMonitor.IsFull"/>
    public virtual bool IsPoolFull => false;

    /// <inheritdoc cref="PoolUsage.IsExecuting"/>
    public virtual bool IsExecuting(PoolUsage work) => work.IsExecuting;

    /// <summary>
    /// Calls the listener several times per second while the thread pool is full, until the result is disposed. The
    /// listener must not block.
    /// </summary>
    public virtual IDisposable? WatchPool(Action onFull) => null;

    /// <summary>
    /// Calls <see cref="IDeadline.Expire"/> when the clock reaches <see cref="IDeadline.ExpiresAt"/>, which may move
    /// in the meantime.
    /// </summary>
    public abstract void WatchDeadline(IDeadline deadline, TimeSpan checkInterval);

    /// <summary>
    /// Cancels the source on a thread where the application's callbacks can block without delaying the election.
    /// </summary>
    public abstract void Cancel(CancellationTokenSource source);

    /// <summary>Cancels the source outside the thread pool, and waits for the callbacks that this call runs.</summary>
    public Task CancelAsync(CancellationTokenSource source)
    {
        if (source.IsCancellationRequested)
            return Task.CompletedTask;

        return StartLongRunning(() =>
        {
            source.CancelQuietly();
            return Task.CompletedTask;
        });
    }

    /// <summary>Calls <see cref="Cancel"/> when the token is canceled, until the result is disposed.</summary>
    public CancellationTokenRegistration Forward(CancellationTokenSource target, CancellationToken token) =>
        token.UnsafeRegister(_ => Cancel(target), null);

    /// <inheritdoc cref="IsolatedCancellation"/>
    public IsolatedCancellation Isolate(CancellationToken shared) => new(this, shared);

    /// <summary>
    /// A background loop awaits this method first, so that it does not run on the thread that started it.
    /// </summary>
    public abstract ConfiguredTaskAwaitable YieldAsync();

    /// <summary>
    /// Wraps a task of another loop before it is awaited with a timeout. Such a wait resumes on the thread pool, so the
    /// simulation intercepts it to keep seeds reproducible. For the same reason, the election does not use a channel's
    /// <c>ReadAllAsync</c>.
    /// </summary>
    public virtual Task<T> Track<T>(Task<T> task) => task;

    /// <inheritdoc cref="Track{T}"/>
    public virtual Task Track(Task task) => task;

    /// <summary>Returns a view of the same threads that starts application code with the given cultures.</summary>
    public virtual ElectionThreads With(ApplicationCultures cultures) => this;

    /// <summary>Starts application code on the thread pool.</summary>
    public abstract Task Start(Func<Task> work);

    /// <summary>
    /// Runs application code on a dedicated thread up to its first await. Code that blocks could otherwise starve the
    /// thread pool, which renewals need.
    /// </summary>
    public virtual Task StartLongRunning(Func<Task> work) => Start(work);

    /// <summary>Runs blocking renewals on a dedicated thread, which application code never occupies.</summary>
    public virtual Task StartRenewals(Func<Task> renewals) => Start(renewals);

    /// <summary>
    /// Calls the application's logger and listeners for a thread that ends terms, and so must never wait for them. The
    /// report does not need the thread pool, because it may be about a starved one.
    /// </summary>
    /// <returns>A task that never fails. A caller must not start reports without limit while it is pending.</returns>
    public virtual Task StartReport(Action report) => DetachedTask.Start(() => RunQuietly(report));

    private static Task RunQuietly(Action report)
    {
        try
        {
            report();
        }
        catch (Exception)
        {
            // The application's listener threw, and the election does not depend on it.
        }

        return Task.CompletedTask;
    }

    /// <param name="clock">The clock of the deadlines.</param>
    /// <param name="start">Starts a thread. It throws <see cref="OutOfMemoryException"/> if the process cannot.</param>
    internal sealed class ProcessThreads(TimeProvider clock, Action<Thread> start) : ElectionThreads
    {
        private readonly DeadlineThread _deadlines = new(clock, start);
        private readonly CancellationThreads _cancellations = new(start);
        private readonly DedicatedThreads _work = new("election work", int.MaxValue, start);
        private readonly DedicatedThreads _renewals = new("election renewals", int.MaxValue, start);
        private readonly DedicatedThreads _reports = new("election reports", MaxBlockedReports, start);
        private ApplicationCultures? _cultures;

        public ProcessThreads(TimeProvider clock)
            : this(clock, thread => thread.UnsafeStart())
        {
        }

        public override long PoolStarvedAt => _deadlines.Pool.StarvedAt;

        public override bool IsPoolFull => _deadlines.Pool.IsFull;

        public override IDisposable WatchPool(Action onFull)
        {
            _deadlines.Pool.Full += onFull;
            return new Undo(() => _deadlines.Pool.Full -= onFull);
        }

        public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval) =>
            _deadlines.Watch(deadline, checkInterval);

        public override void Cancel(CancellationTokenSource source) => _cancellations.Cancel(source);

        public override ConfiguredTaskAwaitable YieldAsync() =>
            Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        public override ElectionThreads With(ApplicationCultures cultures)
        {
            var view = (ProcessThreads)MemberwiseClone();
            view._cultures = cultures;
            return view;
        }

        public override Task Start(Func<Task> work) => Start(_cultures?.ApplyTo(work) ?? work, TaskScheduler.Default);

        public override Task StartLongRunning(Func<Task> work) => Start(_cultures?.ApplyTo(work) ?? work, _work);

        public override Task StartRenewals(Func<Task> renewals) => Start(renewals, _renewals);

        public override Task StartReport(Action report) =>
            DetachedTask.Start(() => Start(() => RunQuietly(report), _reports));

        private static Task Start(Func<Task> work, TaskScheduler scheduler) =>
            Task.Factory.StartNew(work, CancellationToken.None, DedicatedThreads.Detached, scheduler).Unwrap();
    }
}
