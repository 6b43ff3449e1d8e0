namespace AspireElection.Tests.Hosting.Histories;

/// <summary>
/// Checks that once the faults have ended, every replica serves and all work runs again. Times are in seconds.
/// </summary>
internal sealed class HostRecovery(Deployment deployment)
{
    /// <summary>Allows for work that hangs, the exit that follows, and the longest retry delays.</summary>
    private const double Limit = 600;

    public void Check()
    {
        deployment.Database.FailureRate = 0;
        if (deployment.New.IsBroken)
            RollBack();

        RunUntil(FindUnreadyProcess);
        foreach (var name in deployment.Application.PausableWork)
            deployment.ProcessOf(deployment.Replicas[0])!.Command($"resumes {name}", e => e.ResumeJobAsync(name));

        var since = deployment.Now;
        RunUntil(() => FindUnreadyProcess() ?? FindMissingWork(since));
    }

    private void RollBack()
    {
        foreach (var node in deployment.Replicas.Where(node => deployment.Deployed[node.Index] == deployment.New))
            deployment.Deploy(node, deployment.Old);
    }

    private string? FindUnreadyProcess()
    {
        if (deployment.ProcessOf(deployment.TestNode) is { } test)
            return $"the test on {test} has not ended";

        var node = deployment.Replicas.FirstOrDefault(node => deployment.ProcessOf(node) is not { IsServing: true });
        return node is null ? null : $"node {node.Index} does not serve";
    }

    private string? FindMissingWork(long since)
    {
        var active = deployment.Alive.SelectMany(process => process.Executions)
            .Where(execution => execution.StopRequestedAt is null && execution.WasRunningSince(since))
            .Select(execution => execution.Name);
        var missing = ApplicationWork.ListLastingWork(deployment.Application).Except(active).FirstOrDefault();
        return missing is null ? null : $"{missing} runs nowhere";
    }

    private void RunUntil(Func<string?> findProblem)
    {
        var deadline = deployment.Now + Deployment.Ticks(Limit);
        deployment.Run(1);
        while (findProblem() is { } problem)
        {
            if (deployment.Now > deadline)
                deployment.Fail(HostPromises.WorkResumes, problem);

            deployment.Run(1);
        }
    }
}
