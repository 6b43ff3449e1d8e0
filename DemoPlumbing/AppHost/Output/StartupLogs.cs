using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.AppHost;

/// <summary>Keeps the routine messages of Aspire's infrastructure off the console.</summary>
internal static class StartupLogs
{
    /// <summary>The rules come first, so that a configured level for the same category overrides them.</summary>
    public static void SuppressStartupLogs(this IDistributedApplicationBuilder builder) =>
        builder.Services.Configure<LoggerFilterOptions>(options =>
        {
            options.Rules.Insert(0, new(null, "Aspire.Hosting.Dcp", LogLevel.Warning, null));
            // On a first start, Data Protection warns that the key in the user's profile is not encrypted.
            options.Rules.Insert(0, new(null, "Microsoft.AspNetCore.DataProtection", LogLevel.Error, null));
        });
}
