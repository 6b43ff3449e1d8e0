using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Jobs;

/// <summary>
/// Starts the hosted services of one term in order, restarts one that fails, and stops them in reverse order. As in the
/// generic host, all services complete one phase before any begins the next.
/// </summary>
internal sealed class ServiceSupervisor(TermContext term, IReadOnlyList<SupervisedService> services)
{
    /// <summary>How long later services wait for one that <see cref="ServiceInstance.MayStall"/>.</summary>
    private static readonly TimeSpan StartPatience = TimeSpan.FromSeconds(3);

    private readonly WakeSignal _wake = new(term.Clock, term.Election.Times.RetryPeriod);
    private HashSet<string>? _logged;

    private HostOptions Host => services[0].Definition.Host;

    private TimeProvider Clock => term.Election.Clock;

    public async Task RunAsync()
    {
        try
        {
            await SuperviseAsync();
        }
        finally
        {
            _ = StopInOrderAsync([.. services.Select(service => service.Instance).OfType<ServiceInstance>().Reverse()]);
            await Task.WhenAll(services.Select(service => service.FinishAsync()));
        }
    }

    private async Task SuperviseAsync()
    {
        using var whenStopped = _wake.SetOn(term.Stopping);
        while (!term.IsEnding)
        {
            var (changed, isAdmitted) = (term.Context.Commands.Changed, term.Context.Admission);
            var now = Moment.Of(term.Clock);
            var created = services
                .Select(service => service.Update(now, isAdmitted(service.Name), _wake))
                .OfType<ServiceInstance>()
                .ToList();
            LogFirstStarts();
            _ = StartInOrderAsync(created);
            using (_wake.SetOn(changed))
                await _wake.WaitUntilAsync(services.Min(s => now.ToTimestamp(s.ChangesAt, term.Clock)));
        }
    }

    /// <summary>A restart has its own log event, and a line for each partition would flood the log.</summary>
    private void LogFirstStarts()
    {
        if (term.Partition is not null)
            return;

        _logged ??= [];
        List<string> names = [];
        foreach (var service in services)
        {
            if (service.Instance is not null && _logged.Add(service.Name))
                names.Add(service.Name);
        }

        if (names.Count > 0)
            JobLog.StartingServices(term.Logger, term.Leadership.Term.Election, term.Leadership.Token, names);
    }

    private async Task StartInOrderAsync(List<ServiceInstance> group)
    {
        for (var phase = ServicePhase.Create; phase <= ServicePhase.Started && group.Count > 1; phase++)
        {
            if (Host.ServicesStartConcurrently && phase != ServicePhase.Create)
                group.ForEach(instance => instance.AdvanceAsync(phase));
            foreach (var instance in group.ToList())
            {
                var patience = instance.MayStall ? StartPatience : Timeout.InfiniteTimeSpan;
                if (await instance.AdvanceAsync(phase).CompletesWithinAsync(patience, Clock, term.Stopping))
                    continue;
                group.Remove(instance);
                _ = instance.AdvanceAsync(ServicePhase.Started);
            }
        }

        // A service that is alone waits for no other.
        group.ForEach(instance => instance.AdvanceAsync(ServicePhase.Started));
    }

    /// <summary>
    /// The services stop waiting for each other when the lease is lost, and after half of the drain limit, so that a
    /// slow one cannot leave the others without time.
    /// </summary>
    private async Task StopInOrderAsync(List<ServiceInstance> group)
    {
        var deadline = Clock.After(term.Election.Times.DrainLimit / 2);
        for (var phase = ServicePhase.Stopping; phase <= ServicePhase.Dispose && group.Count > 1; phase++)
        {
            if (Host.ServicesStopConcurrently)
                group.ForEach(instance => instance.AdvanceAsync(phase));
            foreach (var instance in group)
                await instance.AdvanceAsync(phase)
                    .CompletesWithinAsync(Clock.Until(deadline).ForTimer(), Clock, term.Leadership.Ended);
        }

        group.ForEach(instance => instance.AdvanceAsync(ServicePhase.Dispose));
    }
}
