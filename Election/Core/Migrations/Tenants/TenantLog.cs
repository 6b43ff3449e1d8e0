using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>Log messages about the migrations of tenants.</summary>
internal static partial class TenantLog
{
    /// <summary>Names the tenant in the messages of its step and of its database's client.</summary>
    public static readonly Func<ILogger, string, IDisposable?> BeginScope =
        LoggerMessage.DefineScope<string>("Tenant '{Tenant}'");

    [LoggerMessage(
        310, LogLevel.Information, "Election '{Election}': migrating {Step} for {Pending} of {Count} tenants")]
    public static partial void Beginning(ILogger logger, string election, string step, int pending, int count);

    [LoggerMessage(311, LogLevel.Information,
        "Election '{Election}': migrated {Step} for {Migrated} of {Pending} tenants, and {Failed} failed")]
    public static partial void Progress(
        ILogger logger, string election, string step, int migrated, int pending, int failed);

    [LoggerMessage(312, LogLevel.Information, "Election '{Election}': {Step} is up to date for tenant '{Tenant}'")]
    public static partial void Migrated(ILogger logger, string election, string step, string tenant);

    [LoggerMessage(313, LogLevel.Error, "Election '{Election}': migrating {Step} failed for tenant '{Tenant}'")]
    public static partial void Failed(ILogger logger, string election, string step, string tenant, Exception exception);

    [LoggerMessage(314, LogLevel.Warning,
        "Election '{Election}': the migrations continue, and the broken tenants are retried. {Problem}")]
    public static partial void Tolerated(ILogger logger, string election, string problem);

    [LoggerMessage(315, LogLevel.Error,
        "Election '{Election}': the source of the tenants of {Step} failed, so new tenants are not migrated")]
    public static partial void SourceFailed(ILogger logger, string election, string step, Exception? exception);
}
