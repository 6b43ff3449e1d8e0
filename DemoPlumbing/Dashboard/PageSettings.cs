using AspireElection.Hosting;

namespace AspireElection.DemoPlumbing;

/// <summary>Applies the demo's settings to the page's host.</summary>
internal static class PageSettings
{
    public static WebApplicationBuilder AddPageSettings(this WebApplicationBuilder builder)
    {
        if (builder.Configuration["ELECTION_STORE"] == "quorum")
        {
            throw ExitCodes.InvalidSettings(
                "The store is 'quorum', which only its peers can read; open /page/ on one of the workers");
        }

        builder.Configuration.ApplyAliases(Setting.OfPage);
        builder.Configuration.ChooseStore("kubernetes", "file");
        builder.Configuration["ASPIRE_WORKER_RESOURCE"] ??= "worker";
        // The variable PORT is ignored, because a shell that sets it for a worker would set it for the page too.
        builder.Listen(ListenUrls.Read(builder.Configuration));
        // A failed start is reported in one line, so the host's own error log would be a duplicate.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.Critical);
        return builder;
    }

    public static void PrintAddress(this WebApplication app) => app.Lifetime.ApplicationStarted.Register(() =>
    {
        var names = string.Join(", ", app.Services.GetRequiredService<Elections>().Candidates.Select(c => c.Election));
        Console.WriteLine($"Election page for {names} ({app.Configuration["ELECTION_STORE"]}): {app.Urls.First()}");
    });
}
