using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>The elector that comes with KubernetesClient, with the lease of a candidate of the library.</summary>
internal sealed class KubernetesClientContender(IKubernetes client, string seat, string node, TimeSpan lease) : IContender
{
    private const int MostTries = 10;

    private CancellationTokenSource _standing = new();
    private Task _running = Task.CompletedTask;

    public async Task StandAsync()
    {
        await _running;
        _standing = new CancellationTokenSource();
        var elector = new LeaderElector(new LeaderElectionConfig(new LeaseLock(client, "default", seat, $"{node}-{Guid.NewGuid():N}"))
        {
            LeaseDuration = lease,
            RenewDeadline = lease * 0.75,
            RetryPeriod = lease / 5,
        });
        elector.OnStartedLeading += Stamps.SayLeads;
        _running = RunAsync(elector, _standing.Token);
        while (elector.GetLeader() is null)
            await Task.Delay(TimeSpan.FromMilliseconds(10));
    }

    /// <summary>It has no way to give the Lease back.</summary>
    public async Task ResignAsync()
    {
        await _standing.CancelAsync();
        await _running;
    }

    /// <summary>A request that fails, or a loss, ends the elector: it is started again.</summary>
    private static async Task RunAsync(LeaderElector elector, CancellationToken standing)
    {
        for (var tries = 0; tries < MostTries && !standing.IsCancellationRequested; tries++)
        {
            try
            {
                await elector.RunUntilLeadershipLostAsync(standing);
            }
            catch (Exception exception)
            {
                if (!standing.IsCancellationRequested)
                    await Console.Error.WriteLineAsync(exception.GetBaseException().Message);
            }
        }
    }
}
