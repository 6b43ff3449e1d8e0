using AspireElection.DemoPlumbing.Settings;
using AspireElection.Timing;
using AspireElection.Workers.Http;
using AspireElection.Workers.Settings;
using Microsoft.Extensions.Logging.Console;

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
        builder.Services.Configure<HostOptions>(host =>
            host.ShutdownTimeout = settings.Election.DrainLimit + TimeSpan.FromSeconds(0.5));

        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton<TimeProvider>(BootClock.Instance);
        builder.Services.AddSingleton(lines);
        builder.Services.AddSingleton(new EventText(settings.Election.NodeId, settings.UseColors));
        builder.Services.AddSingleton<OwnAddress>();
        builder.Services.AddSingleton<HttpWarmUp>();
        builder.Services.ConfigureHttpJsonOptions(json =>
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, AnswersJson.Default));
        builder.Services.AddSingleton<EventLines>();
        builder.Services.AddOptions<ElectionOptions>(settings.LockName)
            .Configure<EventLines, OwnAddress>((options, events, address) =>
            {
                events.Attach(options.Callbacks);
                options.Address = () => address.Url;
            });
        builder.Services.AddHostedService<StartupBanner>();
        builder.Services.AddHostedService<StatusLine>();
    }
}
