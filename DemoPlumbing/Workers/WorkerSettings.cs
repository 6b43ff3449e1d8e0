using AspireElection.Timing;
using Microsoft.Data.Sqlite;

namespace AspireElection.DemoPlumbing;

/// <summary>Applies the demo's settings to a worker's host.</summary>
internal static class WorkerSettings
{
    public static WebApplicationBuilder AddWorkerSettings(this WebApplicationBuilder builder)
    {
        var settings = builder.Configuration;
        settings.ApplyAliases(Setting.OfWorker);
        settings.ChooseStore("kubernetes", "file", "quorum", "memory");
        ValidateSqlite(settings);
        builder.Listen(settings["ELECTION_STORE"] == "quorum"
            ? new QuorumPeer(settings).ChooseUrls()
            : ListenUrls.Read(settings, settings["PORT"] ?? "0"));
        builder.AdvertiseAddress(settings["NODE_ADDRESS"]);
        builder.Services.AddSingleton<TimeProvider>(BootClock.Instance);
        return builder;
    }

    private static void AdvertiseAddress(this WebApplicationBuilder builder, string? address)
    {
        if (address is null)
            return;

        if (Uri.CheckHostName(address) == UriHostNameType.Unknown)
        {
            var hasScheme = address.Contains("://", StringComparison.Ordinal);
            builder.Configuration["AspireElection:Address"] = hasScheme ? address : $"http://{address}";
            return;
        }

        // A host without a port gets the one that the server has bound, which the default address has.
        builder.Services.ConfigureAll<ElectionOptions>(options =>
        {
            var bound = options.Address;
            options.Address = () => bound() is { } url ? $"http://{new HostString(address, new Uri(url).Port)}" : null;
        });
    }

    /// <summary>The migrations would otherwise fail and be retried forever.</summary>
    private static void ValidateSqlite(IConfiguration settings)
    {
        try
        {
            if (settings.HasConnection("sqlite"))
                _ = new SqliteConnectionStringBuilder(settings.GetConnectionString("sqlite"));
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException or OverflowException)
        {
            throw ExitCodes.InvalidSettings(
                "ConnectionStrings__sqlite is invalid (not shown: it may contain a password); " +
                "allowed: Data Source=FILE");
        }
    }
}
