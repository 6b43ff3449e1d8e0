using AspireElection.AspNetCore;
using AspireElection.DemoPlumbing.Settings;
using AspireElection.Hosting;
using AspireElection.Timing;
using AspireElection.Workers.Http;
using AspireElection.Workers.Settings;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace AspireElection.Workers.Output;

/// <summary>
/// Configures the worker's output. Standard output is reserved for event lines; logs go to standard error and
/// telemetry.
/// </summary>
internal static class OutputExtensions
{
    /// <summary>The worker and the election report the errors of these categories in fewer words.</summary>
    private static readonly string[] s_silencedCategories =
    [
        "Microsoft.Extensions.Hosting.Internal.Host", "Microsoft.Extensions.Diagnostics.HealthChecks", "Npgsql",
        "StackExchange.Redis",
    ];

    public static void AddOutput(this WebApplicationBuilder builder, WorkerSettings settings, LineWriter lines)
    {
        builder.WebHost.Listen(settings.Urls);
        var levels = builder.Configuration.GetSection("Logging:Console:LogLevel");
        levels["Default"] ??= nameof(LogLevel.Warning);
        foreach (var category in s_silencedCategories)
            levels[category] ??= nameof(LogLevel.None);

        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        // A suspended terminal must not block threads that log.
        builder.Services.Configure<ConsoleLoggerOptions>(console =>
            console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite);
        // The drain limit bounds how long leader jobs take to stop. Other services get little extra time, so that the
        // process exits before it is killed.
        builder.Services.AddOptions<HostOptions>().Configure<IOptionsMonitor<ElectionOptions>>((host, elections) =>
        {
            if (host.ShutdownTimeout == new HostOptions().ShutdownTimeout)
                host.ShutdownTimeout = elections.Get(settings.LockName).DrainLimit + TimeSpan.FromSeconds(0.5);
        });

        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton<TimeProvider>(BootClock.Instance);
        builder.Services.AddSingleton(lines);
        builder.Services.AddSingleton(services =>
            new EventText(CandidateFactory.GetOptions(services, settings.LockName).NodeId, settings.UseColors));
        builder.Services.AddSingleton<OwnAddress>();
        builder.Services.AddSingleton<HttpWarmUp>();
        builder.Services.ConfigureHttpJsonOptions(json =>
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, AnswersJson.Default));
        builder.Services.AddOptions<ElectionOptions>(settings.LockName)
            .Configure<OwnAddress>((options, address) =>
            {
                if (settings.Address is not null || options.Address.Target is DefaultAddress)
                    options.Address = () => address.Url;
            })
            .PostConfigure<TimeProvider, IServiceProvider>((options, clock, services) =>
            {
                // The registered EventText depends on these options, so it cannot be resolved here.
                var text = new EventText(options.NodeId, settings.UseColors);
                new EventLines(settings, text, lines, clock, services).Attach(options.Callbacks);
            });
        builder.Services.AddHostedService<StartupBanner>();
        builder.Services.AddHostedService<StatusLine>();
    }
}
