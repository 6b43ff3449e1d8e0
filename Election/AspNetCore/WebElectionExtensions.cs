using AspireElection.AspNetCore;
using AspireElection.AspNetCore.Admin;
using AspireElection.Timing;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace AspireElection.Hosting;

/// <summary>Extension methods that add elections to an ASP.NET Core application.</summary>
public static class WebElectionExtensions
{
    /// <summary>
    /// Adds an election to a web application. Unless <see cref="ElectionOptions.Address"/> is set, the node advertises
    /// the address that its server listens on. If an Aspire AppHost has configured the project with
    /// <c>WithElection</c>, the AppHost can also query this node for the leader and make it resign.
    /// </summary>
    /// <inheritdoc
    ///     cref="ElectionHostExtensions.AddElection(IHostApplicationBuilder, string, Action{ElectionOptions}?)"/>
    public static ElectionBuilder AddElection(
        this WebApplicationBuilder builder, string election, Action<ElectionOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddOptions<ElectionOptions>(election).Configure<IServer>((options, server) =>
        {
            if (options.Address == ElectionOptions.NoAddress)
                options.Address = () => ServerAddress.Resolve(server);
        });
        if (builder.Configuration[AppHostEndpoints.TokenVariable] is { Length: >= AdminTokenRule.MinLength } token)
        {
            builder.Services.TryAddKeyedSingleton(election, (_, _) => new Drill(BootClock.Instance));
            builder.Services.TryAddKeyedSingleton(election, (services, _) =>
                new StoreWrapper(store => new DrilledStore(store, services.GetRequiredKeyedService<Drill>(election))));
            builder.Services.TryAddEnumerable(
                ServiceDescriptor.Singleton<IStartupFilter, AppHostEndpoints>(services =>
                    new AppHostEndpoints(token, services)));
        }

        return builder.Services.AddElection(election, configure);
    }
}
