using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>KubernetesClient's leader elector, configured with the same lease duration as this library.</summary>
internal sealed class KubernetesClientContender(
    IKubernetes client, string electionName, string node, TimeSpan leaseDuration) : IContender
{
    private const int MaxAttempts = 10;

    private CancellationTokenSource _campaignCancellation = new();
    private Task _running = Task.CompletedTask;

    public async Task CampaignAsync()
    {
        await _running;
        _campaignCancellation = new CancellationTokenSource();
        var elector = new LeaderElector(
            new LeaderElectionConfig(new LeaseLock(client, "default", electionName, $"{node}-{Guid.NewGuid():N}"))
            {
                LeaseDuration = leaseDuration,
                RenewDeadline = leaseDuration * 0.75,
                RetryPeriod = leaseDuration / 5,
            });
        elector.OnStartedLeading += ContenderEvents.ReportLeading;
        _running = RunAsync(elector, _campaignCancellation.Token);
        while (elector.GetLeader() is null)
            await Task.Delay(TimeSpan.FromMilliseconds(10));
    }

    /// <summary>Stops KubernetesClient's leader elector, which has no way to release the Lease.</summary>
    public async Task ResignAsync()
    {
        await _campaignCancellation.CancelAsync();
        await _running;
    }

    /// <summary>
    /// Restarts KubernetesClient's leader elector, which stops when a request fails or it loses the leadership.
    /// </summary>
    private static async Task RunAsync(LeaderElector elector, CancellationToken cancellation)
    {
        for (var attempts = 0; attempts < MaxAttempts && !cancellation.IsCancellationRequested; attempts++)
        {
            try
            {
                await elector.RunUntilLeadershipLostAsync(cancellation);
            }
            catch (Exception exception)
            {
                if (!cancellation.IsCancellationRequested)
                    await Console.Error.WriteLineAsync(exception.GetBaseException().Message, CancellationToken.None);
            }
        }
    }
}
