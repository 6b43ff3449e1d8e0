using System.Runtime.InteropServices;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>
/// Generic hosts with default options during deployments, signals, commands and outages. Times are in seconds.
/// </summary>
internal static class HostHistory
{
    /// <summary>For how long faults and events begin.</summary>
    private const double Length = 100;

    /// <summary>Only without an outage must work never overlap, so many histories have none.</summary>
    private const double ShareWithFaults = 0.5;

    /// <summary>Returns a hash of all events, and throws if a promise is violated.</summary>
    public static ulong Run(ulong seed)
    {
        var random = new SeededRandom(seed).Fork(700);
        using var deployment = new Deployment(seed, random);
        ScheduleDeployments(deployment, random);
        for (var events = random.Next(1, 8); events > 0; events--)
            ScheduleEvent(deployment, random);

        if (random.NextBool(ShareWithFaults))
            ScheduleFaults(deployment, random.Fork(2));

        deployment.Run(Math.Max(Length, TimeSpan.FromTicks(deployment.Faults.LastEndsAt).TotalSeconds) + 1);
        deployment.Note("the faults have ended");
        new HostRecovery(deployment).Check();
        return deployment.History.Log.Hash;
    }

    private static void ScheduleDeployments(Deployment deployment, SeededRandom random)
    {
        var updateAt = random.Between(5, Length - 40);
        var spread = random.Pick(0.01, 1, 40);
        var isUpdated = random.NextBool(0.7);
        foreach (var node in deployment.Replicas)
        {
            deployment.After(random.Between(0, spread), node.Start);
            if (isUpdated && random.NextBool(0.8))
                deployment.After(updateAt + random.Between(0, spread), () => deployment.Deploy(node, deployment.New));
        }

        if (!random.NextBool(0.15))
            return;

        deployment.Deployed[deployment.TestNode.Index] = deployment.New;
        deployment.After(random.Between(0, Length), deployment.TestNode.Start);
    }

    private static void ScheduleFaults(Deployment deployment, SeededRandom random)
    {
        var plan = deployment.History.Plan;
        var faults = FaultGenerator.Generate(
            random, plan.Kind, plan.LeaseDuration.Ticks, deployment.Replicas.Count, Deployment.Ticks(Length));
        // An operator acts through the host, so those actions are events.
        foreach (var fault in faults.Where(fault => !fault.IsBenign))
            deployment.Faults.Schedule(fault);
    }

    private static void ScheduleEvent(Deployment deployment, SeededRandom random)
    {
        var node = deployment.Replicas[random.Next(deployment.Replicas.Count)];
        // The first seconds have most of a start's phases.
        var at = random.Between(0, random.Pick(3, Length, Length, Length));
        switch (random.Next(7))
        {
            case 0 or 1:
                var signal = random.Pick(PosixSignal.SIGTERM, PosixSignal.SIGINT);
                deployment.After(at, () => deployment.ProcessOf(node)?.Signal(signal));
                break;
            case 2:
                deployment.After(at, () => StopApplication(deployment.ProcessOf(node)));
                break;
            case 3 or 4:
                deployment.After(at, () => deployment.Alive.ForEach(Resign));
                break;
            case 5:
                SchedulePause(deployment, random, node, at);
                break;
            default:
                deployment.After(at, () => Kill(deployment, deployment.ProcessOf(node)));
                break;
        }
    }

    private static void SchedulePause(Deployment deployment, SeededRandom random, Node node, double at)
    {
        var name = random.Pick<string>([.. deployment.Application.PausableWork]);
        var resumeAt = Math.Min(at + random.Pick(0.1, 5, 40), Length);
        deployment.After(at, () => Command($"pauses {name}", election => election.PauseJobAsync(name)));
        deployment.After(resumeAt, () => Command($"resumes {name}", election => election.ResumeJobAsync(name)));

        void Command(string description, Func<ILeaderElection, Task> command) =>
            deployment.ProcessOf(node)?.Command(description, command);
    }

    private static void StopApplication(HostProcess? process) => process?.Post(() =>
    {
        process.StopApplication(StopCause.ApplicationCall);
        return Task.CompletedTask;
    });

    private static void Resign(HostProcess process) =>
        process.Command("resigns if it leads", election => election.ResignAsync());

    private static void Kill(Deployment deployment, HostProcess? process)
    {
        if (process is null)
            return;

        process.Note("is killed");
        deployment.Kill(process);
    }
}
