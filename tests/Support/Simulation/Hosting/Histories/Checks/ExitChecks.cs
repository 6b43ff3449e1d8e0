using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Checks that a process exits if and only if it should, in time, and in order.</summary>
internal sealed class ExitChecks(Deployment deployment)
{
    private static readonly TimeSpan ShutdownTimeout = new HostOptions().ShutdownTimeout;

    /// <summary>
    /// The host's disposal follows its shutdown timeout. It waits for hung work until the hang limit, which for a run
    /// that may finish includes the drain limit, and then records the end of the term.
    /// </summary>
    private static readonly TimeSpan StopLimit = ShutdownTimeout + TimeSpan.FromSeconds(10);

    /// <summary>
    /// If the lease is lost meanwhile, the disposal also waits one lease duration for the work, and one for the store.
    /// </summary>
    private static readonly TimeSpan StopLimitInOutage = StopLimit + (2 * new ElectionOptions().LeaseDuration);

    /// <summary>How long a stop may continue when it waits neither for the application nor for a fault.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(3);

    /// <summary>A service may wait 2 s for others to stop.</summary>
    private static readonly TimeSpan LeftoverLimit = TimeSpan.FromSeconds(2.4);

    /// <summary>
    /// Work that runs this long after its cancellation may count as hung. The library measures the shutdown timeout
    /// from the start of the drain, in which a service may be canceled only after others have stopped.
    /// </summary>
    private static readonly TimeSpan HangTime = ShutdownTimeout - new ElectionOptions().DrainLimit;

    /// <summary>Leaves time for a few attempts, because a database may still be starting.</summary>
    private static readonly TimeSpan TestLimit = TimeSpan.FromMinutes(1);

    /// <summary>An attempt that an outage interrupts does not show that the migration is broken.</summary>
    private static readonly TimeSpan TestLimitInOutage = TestLimit + TimeSpan.FromMinutes(3);

    private readonly Dictionary<HostProcess, long> _busyAt = [];

    /// <summary>Called at short intervals for each process that is alive.</summary>
    public void Check(HostProcess process)
    {
        CheckStoppedServices(process);
        if (process.Stop is { } stop)
            CheckStop(process, stop);
        else if (process is { Main: MainKind.IntegrationTest, MigrationBrokeAt: { } brokeAt })
            CheckTest(process, brokeAt);
    }

    public void OnStopRequested(HostProcess process)
    {
        if (process.Stop!.Cause != StopCause.Library || process.Executions.Any(NeedsExit))
            return;

        deployment.Fail(HostPromises.NoExitIsUnasked, $"the library ends {process}, whose work has ended");
    }

    public void OnEnding(HostProcess process, Ending ending, Exception? exception)
    {
        if (process.Stop is not { } stop)
        {
            deployment.Fail(HostPromises.NoExitIsUnasked, $"{process} ended by itself: {ending} {exception}");
            return;
        }

        // No host handles a signal before its start, and every host throws if it is stopped before its start.
        var isKilledOutsideLibrary = stop.Phase == MainPhase.Preparing && ending == Ending.Signal;
        var isCanceledBeforeHost = stop.Phase == MainPhase.Preparing && exception is OperationCanceledException;
        if (isKilledOutsideLibrary || isCanceledBeforeHost)
            return;

        if (exception is not null)
            deployment.Fail(HostPromises.ExitsAreOrderly, $"{process} crashed with {exception}");

        if (!process.HasRunFinallyBlock)
            deployment.Fail(HostPromises.ExitsAreOrderly, $"{process} skipped its finally block");

        CheckExitCode(process, stop);
    }

    private bool NeedsExit(Execution execution)
    {
        // The work of a frozen process can end in the moment in which the library finds it hung.
        var isRunning = execution.WasRunningSince(deployment.Now - Deployment.Ticks(0.1));
        if (!isRunning || execution.StopRequestedAt is not { } since)
            return false;

        return execution.Kind switch
        {
            WorkKind.LeftBehind => true,
            WorkKind.Tenant => false,
            _ => deployment.Now - since >= HangTime.Ticks,
        };
    }

    /// <summary>A platform that restarts only failed processes must restart one that the election has ended.</summary>
    private void CheckExitCode(HostProcess process, StopRequest stop)
    {
        var isFailure = stop.Cause is StopCause.Library or StopCause.ServiceCall;
        // A signal that lets the start complete has arrived after the migrations, and so before any later wait.
        var wasWaiting = stop.Phase is MainPhase.WaitingBeforeStart or MainPhase.WaitingAfterStart ||
            (stop.Phase == MainPhase.Starting && process.WasStartInterrupted);
        var isSignalInWait = stop.Cause == StopCause.Signal && wasWaiting;
        // A program whose start or explicit wait is interrupted has not done its work.
        var isRight = (process.WasWaitInterrupted || process.WasStartInterrupted) switch
        {
            true when isSignalInWait => process.ExitCode is 130 or 143,
            true => process.ExitCode is 1 or 130 or 143,
            _ => process.ExitCode == (isFailure ? 1 : 0),
        };
        if (!isRight)
            deployment.Fail(HostPromises.ExitCodesShowTheCause, $"{process} exited with {process.ExitCode}: {stop}");
    }

    private void CheckStop(HostProcess process, StopRequest stop)
    {
        if (IsBusy(process))
            _busyAt[process] = deployment.Now;

        var idleSince = _busyAt.GetValueOrDefault(process, stop.At);
        var elapsed = deployment.Faults.GetRunningTime(process, stop.At);
        var idle = deployment.Faults.GetRunningTime(process, idleSince);
        var isDisturbed = deployment.Faults.HaveDisturbed(process, stop.At);
        if (elapsed > (isDisturbed ? StopLimitInOutage : StopLimit))
            FailAndKill(process, $"still runs {elapsed.TotalSeconds:0} s after its stop was requested");
        else if (idle > IdleLimit && !isDisturbed)
            FailAndKill(process, "has nothing to wait for, and still runs");
    }

    private bool IsBusy(HostProcess process) =>
        process.Phase == MainPhase.Preparing ||
        process.IsServerStopping ||
        (process.HasHostStopped && deployment.Application.HasLingeringService) ||
        process.Executions.Any(execution => execution.IsRunning && execution.Kind != WorkKind.LeftBehind);

    private void FailAndKill(HostProcess process, string problem)
    {
        deployment.Fail(HostPromises.StopsEndInTime, $"{process} {problem}");
        deployment.Kill(process);
    }

    /// <summary>After an outage, only this check shows that a successor does not run beside old work forever.</summary>
    private void CheckStoppedServices(HostProcess process)
    {
        if (process.Stop is not null)
            return;

        foreach (var execution in process.Executions.Where(execution => execution.IsRunning && IsOverdue(execution)))
            deployment.Fail(HostPromises.StoppedServicesEnd, $"{execution} continues, and no exit has begun");
    }

    /// <summary>A loop that hangs because it was paused keeps no successor waiting until its term ends.</summary>
    private bool IsOverdue(Execution execution) => execution switch
    {
        { Kind: WorkKind.LeftBehind, StopRequestedAt: { } since } =>
            deployment.Faults.GetRunningTime(execution.Process, since) > LeftoverLimit,
        { Kind: WorkKind.Loop, TermEndedAt: { } since } =>
            deployment.Faults.GetRunningTime(execution.Process, since) > ShutdownTimeout + IdleLimit,
        _ => false,
    };

    private void CheckTest(HostProcess process, long brokeAt)
    {
        var faults = deployment.Faults;
        var isDisturbed = faults.HaveDisturbed(process, brokeAt) || faults.HaveLostLeases(brokeAt) ||
            process.HasMetDatabaseOutage;
        if (faults.GetRunningTime(process, brokeAt) <= (isDisturbed ? TestLimitInOutage : TestLimit))
            return;

        deployment.Fail(HostPromises.BrokenMigrationsFailTests, $"the test on {process} still waits for its start");
        deployment.Kill(process);
    }
}
