using AspireElection.AspNetCore;
using AspireElection.AspNetCore.Orders;
using AspireElection.Timing;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace AspireElection.Hosting;

/// <summary>Adds elections to a web application.</summary>
public static class WebElectionExtensions
{
    /// <summary>
    /// As for any host; and other nodes are told where this one listens, unless <see cref="ElectionOptions.Address"/> says otherwise. Where an
    /// Aspire AppHost has given the project an election, it can ask this node who leads, and tell it to resign.
    /// </summary>
    /// <inheritdoc cref="ElectionHostExtensions.AddElection(IHostApplicationBuilder, string, Action{ElectionOptions}?)"/>
    public static ElectionBuilder AddElection(this WebApplicationBuilder builder, string election, Action<ElectionOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddOptions<ElectionOptions>(election).Configure<IServer>((options, server) =>
        {
            if (options.Address == ElectionOptions.NoAddress)
                options.Address = () => ServerAddress.Of(server);
        });
        if (builder.Configuration[OrdersOfAppHost.TokenVariable] is { Length: >= AdminTokenRule.Shortest } token)
        {
            builder.Services.TryAddKeyedSingleton(election, (_, _) => new Drill(BootClock.Instance));
            builder.Services.TryAddKeyedSingleton(election, (services, _) => new StoreWrapper(store => new DrilledStore(store, services.GetRequiredKeyedService<Drill>(election))));
            builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, OrdersOfAppHost>(services => new OrdersOfAppHost(token, services)));
        }

        return builder.Services.AddElection(election, configure);
    }
}
