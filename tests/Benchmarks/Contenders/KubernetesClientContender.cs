using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>KubernetesClient's leader elector, configured with the same lease duration as this library.</summary>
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

    /// <summary>Stops the elector, which cannot release the Lease.</summary>
    public async Task ResignAsync()
    {
        await _standing.CancelAsync();
        await _running;
    }

    /// <summary>Restarts the elector, which stops when a request fails or it loses the leadership.</summary>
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
