using AspireElection.Tests.Hosting.Histories;

namespace AspireElection.Tests.Mutants;

/// <summary>A mutant, and the promise that a history of hosts must find violated.</summary>
internal sealed record HostMutant(string Promise, Mutant Mutant);

/// <summary>Defects in how a node starts and exits.</summary>
internal static class HostMutants
{
    private const string Candidate = "Core/Coordination/Candidate.cs";
    private const string ElectionService = "Core/Hosting/ElectionService.cs";
    private const string Exit = "Core/Candidates/Lifetime/NodeLifetime.Exit.cs";
    private const string LeaderLoop = "Core/Candidates/Leading/LeaderLoop.cs";
    private const string SupervisedService = "Core/Jobs/Execution/Services/SupervisedService.cs";
    private const string Waits = "Core/Candidates/Lifetime/NodeLifetime.Waits.cs";

    public static IReadOnlyList<HostMutant> All { get; } =
    [
        new(HostPromises.WorkDoesNotOverlap, new(
            "an exit releases the lease",
            "the successor starts beside a timer that was left behind",
            new Edit(Exit, "State.Exit != ExitStage.None && !IsStoreInProcess", "false"))),
        new(HostPromises.WorkDoesNotOverlap, new(
            "a kept lease is not renewed",
            "it expires while the web server finishes its requests",
            new Edit(LeaderLoop, "RenewAsync(static term => term.CheckHolding())", "Task.CompletedTask"))),
        new(HostPromises.WorkDoesNotOverlap, new(
            "a kept lease ends with the last StoppedAsync",
            "it expires while the host waits for a lingering service",
            new Edit(Exit, "await Host.Disposed.CompletesWithinAsync(Host.ShutdownLimit, Context.Clock);", ""))),
        new(HostPromises.WorkDoesNotOverlap, new(
            "a step counts as work of the main election",
            "the migration lease is released while a step still runs",
            new Edit("Core/Migrations/Migrator.Loop.cs", "{ Code = code }", ""))),
        new(HostPromises.SchemaComesFirst, new(
            "the start does not wait for the migrations",
            "the host listens on the old schema",
            new Edit(ElectionService, "GetOptions(services, candidate.Election).WaitForMigrations", "Equals(0, 1)"))),
        new(HostPromises.SchemaComesFirst, new(
            "a stopped start returns",
            "the host starts its other services before it stops them",
            new Edit(ElectionService, "throw _candidates[0].Lifetime", "return; _candidates[0].Lifetime"))),
        new(HostPromises.StopsEndInTime, new(
            "a shutdown waits for hung work without a limit",
            "the process outlasts its shutdown timeout",
            new Edit(LeaderLoop, "if (running.Count > 0 && KeepsHungPartition)", "if (true)"))),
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
            new Edit(Waits, "if (cause is not InterruptedException && !followsSignal)", "if (!followsSignal)"))),
        new(HostPromises.ExitsAreOrderly, new(
            "a signal before the start ends the process",
            "the finally blocks of Main are skipped",
            new Edit(Waits, "signal.Cancel = true;", "if (signal is not null) return Task.CompletedTask;"))),
        new(HostPromises.StopsEndInTime, new(
            "a wait after the start ignores a stop",
            "the process outlasts its signal",
            new Edit(Waits, "hostStops.CancelAfter(GetGrace())", "GetGrace()"))),
        new(HostPromises.ExitCodesShowTheCause, new(
            "an interrupted wait exits with code 0",
            "a script deploys although the migrations have not ended",
            new Edit(Waits, "Context.Runtime.Process.ExitCode = signalExitCode;", ";"))),
        new(HostPromises.ExitCodesShowTheCause, new(
            "the start ignores signals",
            "a replica that the platform has stopped looks like one that has failed",
            new Edit(ElectionService, "using var signals = _candidates[0].Lifetime.HandleSignals();", ""))),
        new(HostPromises.NoExitIsUnasked, new(
            "a service that declares false ends the process",
            "a handover restarts a correct application",
            new Edit(SupervisedService, "Definition.StartsOncePerProcess ??", "instance.ReturnedAt is not null ||"))),
        new(HostPromises.StoppedServicesEnd, new(
            "a service that has returned is trusted",
            "its timer works beside the successor forever",
            new Edit(SupervisedService, "(instance.LacksDeclaration &&", "(false &&"))),
        new(HostPromises.BrokenMigrationsFailTests, new(
            "a test server is not recognized",
            "the test hangs, and shows no error",
            new Edit("Core/Hosting/CandidateFactory.cs", "IsUnderTest = () => IsUnderTest(services),", ""))),
        new(HostPromises.NoExitIsUnasked, new(
            "work hangs after the drain limit",
            "a slow cleanup ends the process",
            new Edit(
                "Core/Candidates/Context/ElectionContext.cs",
                "? Host.ShutdownLimit : Times.DrainLimit + NodeHost.Reserve;",
                "? Times.DrainLimit : Times.DrainLimit;"))),
        new(HostPromises.ExitCodesShowTheCause, new(
            "the library exits with code 0",
            "a platform that restarts only failed processes loses a replica",
            new Edit(Exit, "Context.Runtime.Process.ExitCode = 1;", ";"))),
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
