using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.AppHost;

/// <summary>Keeps the routine messages of Aspire's infrastructure off the console.</summary>
internal static class StartupLogs
{
    private const string HostCategory = "Microsoft.Extensions.Hosting.Internal.Host";

    /// <summary>The rules come first, so that a configured level for the same category overrides them.</summary>
    public static void SuppressStartupLogs(this IDistributedApplicationBuilder builder) =>
        builder.Services.AddOptions<LoggerFilterOptions>().Configure<IServiceProvider>((options, services) =>
        {
            options.Rules.Insert(0, new(null, "Aspire.Hosting.Dcp", LogLevel.Warning, null));
            // This category would repeat the link to the Aspire dashboard in four forms.
            options.Rules.Insert(0, new(null, "Aspire.Hosting.DistributedApplication", LogLevel.Warning, null));
            // On a first start, Data Protection warns that the key in the user's profile is not encrypted.
            options.Rules.Insert(0, new(null, "Microsoft.AspNetCore.DataProtection", LogLevel.Error, null));
            // The host logs a stack trace if Ctrl+C interrupts its start, which includes the build of the projects.
            options.Rules.Insert(0, new(null, HostCategory, LogLevel.Warning, (_, _, _) => !IsStopping(services)));
        });

    private static bool IsStopping(IServiceProvider services) =>
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested;
}
