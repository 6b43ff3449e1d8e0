using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;

namespace AspireElection.Tests.Kubernetes;

/// <summary>Runs KubernetesClient's own leader elector, on a dedicated client, as a competing implementation.</summary>
internal sealed class ForeignElector : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly IKubernetes _client;
    private readonly LeaderElector _elector;
    private readonly Task _running;
    private volatile bool _isLeader;

    /// <param name="client">The client, which is disposed with the elector.</param>
    /// <param name="namespaceName">The namespace of the Lease.</param>
    /// <param name="leaseName">The name of the Lease.</param>
    /// <param name="identity">The elector's holder identity.</param>
    /// <param name="duration">The lease duration, in whole seconds.</param>
    /// <param name="onChanged">Called when the elector starts or stops leading.</param>
    public ForeignElector(
        IKubernetes client,
        string namespaceName,
        string leaseName,
        string identity,
        TimeSpan duration,
        Action<bool>? onChanged = null)
    {
        _client = client;
        _elector = new LeaderElector(new LeaderElectionConfig(new LeaseLock(client, namespaceName, leaseName, identity))
        {
            LeaseDuration = duration,
            RenewDeadline = duration * 0.6,
            RetryPeriod = TimeSpan.FromMilliseconds(Math.Min(200, duration.TotalMilliseconds / 10)),
        });
        _elector.OnStartedLeading += () => Report(true);
        _elector.OnStoppedLeading += () => Report(false);
        _running = RunAsync();

        void Report(bool isLeader)
        {
            _isLeader = isLeader;
            onChanged?.Invoke(isLeader);
        }
    }

    public bool IsLeader => _isLeader;

    /// <summary>The leader that this elector last observed.</summary>
    public string? Leader => _elector.GetLeader();

    /// <summary>Stops the elector without releasing the Lease.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _elector.Dispose();
        _client.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            await _elector.RunAndTryToHoldLeadershipForeverAsync(_stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The elector was disposed.
        }
    }
}
