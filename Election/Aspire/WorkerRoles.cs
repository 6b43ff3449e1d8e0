using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Resources;

/// <summary>Shows each replica's role and term in the Aspire dashboard.</summary>
internal sealed class WorkerRoles(
    ProjectResource workers,
    string? election,
    string token,
    ResourceNotificationService notifications,
    TimeProvider clock) : EarlyService
{
    public const string Role = "election.role";
    public const string Term = "election.term";
    public const string Leader = "leader";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The timeout for polling the replicas' roles. Aspire's proxy can leave a request to a starting replica
    /// unanswered, which must not delay the next poll for long.
    /// </summary>
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Whether each replica that Aspire has reported is running, by resource ID. Only these replicas may be updated,
    /// because an update for an unknown ID creates a phantom resource in the Aspire dashboard.
    /// </summary>
    private readonly ConcurrentDictionary<string, bool> _isRunning = new();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var watching = WatchAsync(stoppingToken);
        using var timer = new PeriodicTimer(PollInterval, clock);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (_isRunning.Values.Contains(true))
                await PublishRolesAsync(stoppingToken);
        }

        await watching;
    }

    public static string? GetRole(CustomResourceSnapshot replica) =>
        replica.Properties.FirstOrDefault(p => p.Name == Role)?.Value as string;

    private async Task WatchAsync(CancellationToken stoppingToken)
    {
        await foreach (var change in notifications.WatchAsync(stoppingToken))
        {
            if (change.Resource == workers)
                _isRunning[change.ResourceId] = change.Snapshot.State?.Text == KnownResourceStates.Running;
        }
    }

    private async Task<ReportedElection?> PollAsync(CancellationToken stoppingToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        timeout.CancelAfter(PollTimeout);
        try
        {
            return await ReportedElection.QueryAsync(workers, election, token, timeout.Token);
        }
        catch (OperationCanceledException) when (!stoppingToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task PublishRolesAsync(CancellationToken stoppingToken)
    {
        if (await PollAsync(stoppingToken) is not { } state)
            return;
        foreach (var (id, isRunning) in _isRunning)
        {
            var member = isRunning ? state.FindReplica(id) : null;
            var role = member is null ? "none" : state.RoleOf(member);
            var term = member is null ? 0 : state.Leader?.Term ?? member.Term;
            // Aspire forwards a resource update only if the resource's snapshot has changed.
            await notifications.PublishUpdateAsync(workers, id, replica => replica with
            {
                Properties =
                [
                    .. replica.Properties.Where(p => p.Name is not (Role or Term)),
                    HighlightedProperty(Role, "Role", role),
                    HighlightedProperty(Term, "Term", $"{term}"),
                ],
                Urls = [.. replica.Urls.Where(u => u.Name is not null), .. RoleLink(member, role, term)],
            });
        }
    }

    /// <summary>
    /// Creates a highlighted resource property. The Aspire dashboard hides other properties behind "Show all
    /// properties".
    /// </summary>
    private static ResourcePropertySnapshot HighlightedProperty(string name, string label, string value) =>
        new(name, value) { DisplayName = label, IsHighlighted = true };

    /// <summary>
    /// Creates a link to the replica that is labeled with its role. Link text is the only free-form text in Aspire's
    /// resource list.
    /// </summary>
    private static IEnumerable<UrlSnapshot> RoleLink(ReportedMember? member, string role, long term) =>
        member?.LocalAddress is { } address
            ?
            [
                new UrlSnapshot(Name: null, address.AbsoluteUri, IsInternal: false)
                {
                    DisplayProperties = new(role == Leader ? $"{role}, term {term}" : role, SortOrder: 1),
                },
            ]
            : [];
}

internal static class WorkerRolesExtensions
{
    public static void ShowRoles(
        this IDistributedApplicationBuilder builder,
        IResourceBuilder<ProjectResource> workers,
        string? election,
        string token) =>
        // AddHostedService would register only one WorkerRoles service, but each project needs a separate one.
        builder.Services.AddSingleton<IHostedService>(services => new WorkerRoles(
            workers.Resource,
            election,
            token,
            services.GetRequiredService<ResourceNotificationService>(),
            TimeProvider.System));
}
