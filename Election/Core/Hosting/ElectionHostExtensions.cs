using AspireElection.History;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Adds elections to a host.</summary>
public static class ElectionHostExtensions
{
    /// <summary>So many requests of history at once: hundreds of terms may begin at one instant, and jobs come first.</summary>
    private const int HistoryAtOnce = 8;

    /// <summary>For giving back the seat, and for what else the host stops.</summary>
    private static readonly TimeSpan AfterDrain = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Adds an election. The host starts its <see cref="Candidate"/> once it is up, and resigns first when it stops. Ask
    /// for the candidate by <c>[FromKeyedServices("name")]</c>, or for all of them by <see cref="Elections"/>.
    /// </summary>
    /// <param name="builder">The host.</param>
    /// <param name="election">The election's name, 1–128 characters of <c>A-Z a-z 0-9 . _ -</c>, the same on every node.</param>
    /// <param name="configure">Settings; validated when the host starts.</param>
    public static ElectionBuilder AddElection(
        this IHostApplicationBuilder builder, string election, Action<ElectionOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Services.AddElection(election, configure);
    }

    /// <summary>The same for a host of another kind.</summary>
    public static ElectionBuilder AddElection(
        this IServiceCollection services, string election, Action<ElectionOptions>? configure = null)
    {
        services.AddOptions<ElectionOptions>(election).Configure(configure ?? (static _ => { })).ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<ElectionOptions>, ElectionOptionsValidator>());
        services.AddOptions<HostOptions>().PostConfigure<IOptionsMonitor<ElectionOptions>>((host, elections) => GiveTime(host, elections, election));
        services.TryAddSingleton<Elections>();
        // An instance, which the host does not dispose: a hand-over note may still be on its way then.
        services.TryAddKeyedSingleton<SemaphoreSlim>(nameof(TransitionRecorder), new SemaphoreSlim(HistoryAtOnce));
        services.TryAddSingleton(static _ => new Rehearsal(BootClock.Instance, ElectionThreads.OfProcess));
        services.AddSingleton(new ElectionName(election));
        services.AddKeyedSingleton(election, (provider, _) => CandidateFactory.Create(provider, election));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, ElectionService>());
        return new ElectionBuilder(election, services);
    }

    /// <summary>This host's candidate in an election: <c>host.GetElection("shop").IsLeader</c>.</summary>
    /// <exception cref="InvalidOperationException">The host has no such election.</exception>
    public static Candidate GetElection(this IHost host, string election)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.Services.GetElection(election);
    }

    /// <summary>The same by the services of a host.</summary>
    internal static Candidate GetElection(this IServiceProvider services, string election) =>
        services.GetService<Elections>()?.Find(election) ?? throw new InvalidOperationException(
            $"This host has no election '{election}'; it has: {string.Join(", ", services.GetServices<ElectionName>().Select(n => n.Value).DefaultIfEmpty("none"))}");

    /// <summary>A host that ended sooner would cut off what may still drain.</summary>
    private static void GiveTime(HostOptions host, IOptionsMonitor<ElectionOptions> elections, string election)
    {
        try
        {
            var drain = elections.Get(election).DrainLimit;
            if (host.ShutdownTimeout <= drain)
                host.ShutdownTimeout = drain + AfterDrain;
        }
        catch (OptionsValidationException)
        {
            // The start of the host tells of all that is wrong at once.
        }
    }
}
