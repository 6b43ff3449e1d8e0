using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Adds the services and jobs of an application to one process, with the calls that a user makes.</summary>
internal sealed class ApplicationWork(HostProcess process, ApplicationPlan plan)
{
    private const string TenantJob = "invoices";

    private static readonly JobSchedule Schedule = JobSchedule.Every(TimeSpan.FromSeconds(10));

    /// <summary>Returns the names of the work that is running, or recurs, in a healthy deployment.</summary>
    public static IEnumerable<string> ListLastingWork(ApplicationPlan plan)
    {
        yield return ApplicationPlan.RecurringJob;
        foreach (var service in plan.Services.Where(service => service.Kind != ServiceKind.Finished))
            yield return service.Name;

        foreach (var key in plan.Tenants is null ? [] : TenantPlan.Keys)
        {
            yield return $"{TenantJob}/{key}";
            yield return $"{TenantService.Name}/{key}";
        }
    }

    public void AddTo(ElectionBuilder election)
    {
        election.Services.AddHostedService(_ => new WebServer(process, plan.ServerStopTime));
        if (plan.HasLingeringService)
            election.Services.AddHostedService(_ => new LingeringService(process));

        var backfill = new RunPlan(plan.OnceJobTime, IsCancelable: true);
        election.AddLeaderJob(
            ApplicationPlan.OnceJob,
            JobSchedule.Once(process.Build.Name),
            (_, token) => RunAsync(ApplicationPlan.OnceJob, WorkKind.Job, backfill, token));
        election.AddLeaderJob(
            ApplicationPlan.RecurringJob,
            Schedule,
            (_, token) => RunAsync(ApplicationPlan.RecurringJob, WorkKind.Job, plan.Job, token));
        foreach (var service in plan.Services)
            AddService(election, service);

        if (plan.Tenants is { } tenants)
            AddTenants(election, tenants);
    }

    private static Task<IEnumerable<string>> ListTenantsAsync(IServiceProvider services, CancellationToken token) =>
        Task.FromResult<IEnumerable<string>>(TenantPlan.Keys);

    private void AddService(ElectionBuilder election, ServicePlan service)
    {
        switch (service.Kind)
        {
            case ServiceKind.Function:
                election.Services.Configure<ElectionOptions>(election.Election, options => options.WhileLeading.Add(
                    leadership => LoopService.WorkAsync(process, service, leadership.Resigning)));
                break;
            case ServiceKind.Finished:
                election.AddHostedService(
                    _ => new FinishedService(process, service),
                    options => options.StartsOncePerProcess = false,
                    service.Name);
                break;
            case ServiceKind.Subscriber:
                election.AddHostedService(_ => new SubscriberService(process, service), service.Name);
                break;
            case ServiceKind.Timer or ServiceKind.Scheduler:
                election.AddHostedService(
                    _ => new TimerService(process, service),
                    options => options.StartsOncePerProcess = service.Kind == ServiceKind.Scheduler,
                    service.Name);
                break;
            default:
                election.AddHostedService(_ => new LoopService(process, service), service.Name);
                break;
        }
    }

    private void AddTenants(ElectionBuilder election, TenantPlan tenants)
    {
        election.Services.AddSingleton(process).AddSingleton(tenants);
        election.AddPartitionedService<TenantService>(ListTenantsAsync, options => options.Name = TenantService.Name);
        election.AddPartitionedJob(
            TenantJob,
            Schedule,
            ListTenantsAsync,
            (context, token) => RunAsync($"{TenantJob}/{context.Partition!.Key}", WorkKind.Tenant, tenants.Job, token));
    }

    private async Task RunAsync(string name, WorkKind kind, RunPlan run, CancellationToken cancellationToken)
    {
        using var execution = process.Begin(name, kind, cancellationToken);
        var duration = TimeSpan.FromSeconds(run.Duration);
        await Task.Delay(duration, process.Clock, run.IsCancelable ? cancellationToken : default);
    }
}
