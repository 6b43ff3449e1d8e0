using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;

namespace AspireElection.Stores.Tests.Kubernetes;

/// <summary>The elector of KubernetesClient: a candidate of another make, on a client of its own.</summary>
internal sealed class ForeignElector : IAsyncDisposable
{
    private readonly CancellationTokenSource _ending = new();
    private readonly IKubernetes _client;
    private readonly LeaderElector _elector;
    private readonly Task _running;
    private volatile bool _leads;

    /// <param name="client">Is disposed with it.</param>
    /// <param name="space">The Lease's namespace.</param>
    /// <param name="lease">Its name.</param>
    /// <param name="identity">What it calls itself.</param>
    /// <param name="duration">How long a silent leader keeps the Lease; whole seconds.</param>
    /// <param name="changed">Told when it begins and when it stops to lead.</param>
    public ForeignElector(IKubernetes client, string space, string lease, string identity, TimeSpan duration, Action<bool>? changed = null)
    {
        _client = client;
        _elector = new LeaderElector(new LeaderElectionConfig(new LeaseLock(client, space, lease, identity))
        {
            LeaseDuration = duration,
            RenewDeadline = duration * 0.6,
            RetryPeriod = TimeSpan.FromMilliseconds(Math.Min(200, duration.TotalMilliseconds / 10)),
        });
        _elector.OnStartedLeading += () => Tell(true);
        _elector.OnStoppedLeading += () => Tell(false);
        _running = RunAsync();

        void Tell(bool leads)
        {
            _leads = leads;
            changed?.Invoke(leads);
        }
    }

    public bool Leads => _leads;

    /// <summary>Whom it takes for the leader.</summary>
    public string? Leader => _elector.GetLeader();

    /// <summary>It stops without giving the Lease back.</summary>
    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _running;
        _elector.Dispose();
        _client.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            await _elector.RunAndTryToHoldLeadershipForeverAsync(_ending.Token);
        }
        catch (OperationCanceledException)
        {
            // The end of the test.
        }
    }
}
