using AspireElection.Tests.Hosting.Histories;

namespace AspireElection.Tests.Mutants;

/// <summary>A mutant, and the promise that a history of hosts must find violated.</summary>
internal sealed record HostMutant(string Promise, Mutant Mutant);

/// <summary>Defects in how a node starts and exits.</summary>
internal static class HostMutants
{
    private const string Candidate = "Core/Candidates/Candidate.cs";
    private const string ElectionService = "Core/Hosting/ElectionService.cs";
    private const string HostStop = "Core/Candidates/Stopping/HostStop.cs";
    private const string InterruptedStart = "Core/Hosting/InterruptedStart.cs";
    private const string LeaderLoop = "Core/Candidates/Leading/LeaderLoop.cs";
    private const string ProcessExit = "Core/Candidates/Stopping/ProcessExit.cs";
    private const string SupervisedService = "Core/Jobs/Execution/Services/SupervisedService.cs";

    public static IReadOnlyList<HostMutant> All { get; } =
    [
        new(HostPromises.WorkDoesNotOverlap, new(
            "an exit releases the lease",
            "the successor starts beside a timer that was left behind",
            new Edit(ProcessExit, "IsUnderWay && !IsStoreInProcess", "false"))),
        new(HostPromises.WorkDoesNotOverlap, new(
            "a kept lease is not renewed",
            "it expires while the web server finishes its requests",
            new Edit(ProcessExit, "isHeld = await TryRenewAsync(ended.Term);", ""))),
        new(HostPromises.WorkDoesNotOverlap, new(
            "a step counts as work of the main election",
            "the migration lease is released while a step still runs",
            new Edit("Core/Migrations/MigrationAttempt.cs", "{ Code = code }", ""))),
        new(HostPromises.SchemaComesFirst, new(
            "the start does not wait for the migrations",
            "the host listens on the old schema",
            new Edit(ElectionService, "GetOptions(services, candidate.Election).WaitForMigrations", "Equals(0, 1)"))),
        new(HostPromises.SchemaComesFirst, new(
            "a stopped start returns",
            "the host starts its other services before it stops them",
            new Edit(ElectionService, "await interruption.EndAsync(cancellationToken);", "return;"))),
        new(HostPromises.StopsEndInTime, new(
            "a shutdown waits for hung work without a limit",
            "the process outlasts its shutdown timeout",
            new Edit(LeaderLoop, "if (!KeepsHungPartition)", "if (false)"))),
        new(HostPromises.StopsEndInTime, new(
            "every stop lasts until the shutdown timeout",
            "a process whose work has ended delays the deployment",
            new Edit(ElectionService, "candidate.StopAsync(CancellationToken.None)", "Task.Delay(-1)"))),
        new(HostPromises.StoppedServicesEnd, new(
            "a service that hangs after a lost lease is left running",
            "it works beside its successor forever",
            new Edit(LeaderLoop, "_ = _work.ExitIfLoopsHangAsync();", ";"))),
        new(HostPromises.ExitsAreOrderly, new(
            "a stopped start is not handled",
            "StopApplication during the migrations crashes the process",
            new Edit(InterruptedStart, "if (exception == stopped)", "if (false)"))),
        new(HostPromises.NoExitIsUnasked, new(
            "every undeclared service ends the process",
            "a handover restarts a correct application",
            new Edit(SupervisedService, "(instance.HasUnobservableEnd &&", "(true &&"))),
        new(HostPromises.NoExitIsUnasked, new(
            "work hangs after the drain limit",
            "a slow cleanup ends the process",
            new Edit(HostStop, "return limit > drainLimit ? limit : drainLimit + Reserve;", "return drainLimit;"))),
        new(HostPromises.ExitCodesShowTheCause, new(
            "the library exits with code 0",
            "a platform that restarts only failed processes loses a replica",
            new Edit(HostStop, "runtime.Process.ExitCode = 1;", ""))),
        new(HostPromises.WorkResumes, new(
            "a started host does not start its candidate",
            "a node that has not waited for a job never leads",
            new Edit(ElectionService, "candidate.Lifetime.TryStart();", ";"))),
        new(HostPromises.NothingThrows, new(
            "a resignation assumes that the node leads",
            "an operator's command throws on a follower",
            new Edit(Candidate, "if (Leadership is { } held)", "var held = Leadership!; if (held.IsTrusted)"))),
    ];
}
