using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace AspireElection.DemoPlumbing;

/// <summary>Reserves standard output for event lines. Warnings go to standard error.</summary>
internal static class ConsoleOutput
{
    /// <summary>The worker and the election report the errors of these categories in fewer words.</summary>
    private static readonly string[] SilencedCategories =
    [
        "Microsoft.Extensions.Hosting.Internal.Host", "Microsoft.Extensions.Diagnostics.HealthChecks", "Npgsql",
        "StackExchange.Redis",
    ];

    public static ElectionBuilder AddConsoleOutput(this ElectionBuilder election, IConfiguration settings)
    {
        var services = election.Services;
        var name = election.Election;
        RedirectLogs(services, settings);
        services.TryAddSingleton(_ => new LineWriter(Terminal.Open()));
        // The first service starts before the election, so that the banner precedes the first event.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, StartupBanner>(provider =>
            ActivatorUtilities.CreateInstance<StartupBanner>(provider, name)));
        services.AddOptions<ElectionOptions>(name).PostConfigure<IServiceProvider>((options, provider) =>
            PrintEvents(options, name, provider));
        services.AddHostedService<StopOnEndOfInput>();
        if (HasStatusLine(settings))
            services.AddHostedService(provider => ActivatorUtilities.CreateInstance<StatusLine>(provider, name));

        return election;
    }

    private static bool HasStatusLine(IConfiguration settings) => settings["STATUS_LINE"] switch
    {
        null => !Console.IsOutputRedirected,
        var text when bool.TryParse(text, out var isOn) => isOn,
        var text => throw ExitCodes.InvalidSettings($"STATUS_LINE is '{text}'; allowed: true or false"),
    };

    private static void RedirectLogs(IServiceCollection services, IConfiguration settings)
    {
        var levels = settings.GetSection("Logging:Console:LogLevel");
        levels["Default"] ??= nameof(LogLevel.Warning);
        foreach (var category in SilencedCategories)
            levels[category] ??= nameof(LogLevel.None);

        services.Configure<ConsoleLoggerOptions>(console =>
        {
            console.LogToStandardErrorThreshold = LogLevel.Trace;
            // A suspended terminal must not block threads that log.
            console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite;
        });
    }

    private static void PrintEvents(ElectionOptions options, string election, IServiceProvider services)
    {
        var text = new EventText(options.NodeId, Terminal.UseColors);
        var lines = services.GetRequiredService<LineWriter>();
        var clock = services.GetRequiredService<TimeProvider>();
        // A busy thread pool delays callbacks. With the time of printing, the nodes' merged output could show two
        // leaders.
        options.Callbacks.BecameLeader += leadership =>
            lines.Write(text.BecameLeader(leadership.Since, leadership.Token));
        options.Callbacks.LostLeadership += (leadership, reason) =>
            lines.Write(text.LostLeadership(leadership.EndedAt ?? clock.GetUtcNow(), leadership.Token, reason));
        options.Callbacks.NewLeader += leader =>
        {
            // Another process with this node's ID is a different node.
            var self = services.GetElection(election).Id;
            if (leader.Incarnation != self.Incarnation || leader.NodeId != self.NodeId)
                lines.Write(text.NewLeader(clock.GetUtcNow(), leader));
        };
    }

    private sealed class StartupBanner(
        string election,
        IOptionsMonitor<ElectionOptions> elections,
        IConfiguration settings,
        LineWriter lines,
        TimeProvider clock) : IHostedLifecycleService
    {
        public Task StartedAsync(CancellationToken cancellationToken)
        {
            var options = elections.Get(election);
            lines.Write($"listening: {options.Address()}");
            lines.Write($"election: {election} on {settings["ELECTION_STORE"]}");
            lines.Write(new EventText(options.NodeId, Terminal.UseColors).Started(clock.GetUtcNow()));
            return Task.CompletedTask;
        }

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
