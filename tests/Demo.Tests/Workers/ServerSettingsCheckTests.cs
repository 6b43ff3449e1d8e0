using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using AspireElection.Workers.Settings;
using AspireElection.Workers.Stores;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Workers;

/// <summary>Tests how a worker handles a setting that only the store's server can reject.</summary>
public sealed class ServerSettingsCheckTests : IAsyncDisposable
{
    private readonly ApplicationLifetime _lifetime = new(NullLogger<ApplicationLifetime>.Instance);
    private readonly InterceptedStore _store = new(new InProcessStore());
    private readonly ServerSettingsCheck _check;
    private readonly Candidate _candidate;
    private int _rejections;

    public ServerSettingsCheckTests()
    {
        var settings = SettingsReader.Read(["--lease-duration", "1s"], _ => null, _ => null).Settings!;
        _candidate = new Candidate("election", _store, settings.Election);
        _check = new ServerSettingsCheck(settings, _lifetime);
        _check.Attach(_candidate);
    }

    public ValueTask DisposeAsync() => _candidate.DisposeAsync();

    [Fact]
    public async Task A_rejected_lease_duration_stops_the_worker_with_an_error_that_names_the_setting()
    {
        RejectCampaigns(leaseIsTooShort: true);
        await _candidate.StartAsync();
        await WaitForRetryAsync();
        Assert.Equal("--lease-duration is '1s': rejected by the server", _check.Error);
        Assert.True(_lifetime.ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task Store_errors_other_than_a_rejected_lease_duration_do_not_stop_the_worker()
    {
        RejectCampaigns(leaseIsTooShort: false);
        await _candidate.StartAsync();
        await WaitForRetryAsync();
        Assert.Null(_check.Error);
        Assert.False(_lifetime.ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task A_worker_that_has_been_leader_keeps_running_when_the_server_rejects_its_settings()
    {
        await using (await _candidate.CampaignAsync())
            RejectCampaigns(leaseIsTooShort: true);
        await WaitForRetryAsync();
        Assert.Null(_check.Error);
        Assert.False(_lifetime.ApplicationStopping.IsCancellationRequested);
    }

    private void RejectCampaigns(bool leaseIsTooShort) => _store.OnAcquire = _ =>
    {
        Interlocked.Increment(ref _rejections);
        throw new StoreUnavailableException("rejected by the server") { LeaseIsTooShort = leaseIsTooShort };
    };

    /// <summary>
    /// Waits for a second acquire attempt, which shows that the store's rejection of the first has been handled.
    /// </summary>
    private Task WaitForRetryAsync() =>
        Wait.UntilAsync(() => Volatile.Read(ref _rejections) >= 2, "the candidate campaigns again");
}
