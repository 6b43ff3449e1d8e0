using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Hosting;

/// <summary>Creates replicas with configuration, and changes it while they run.</summary>
internal static class ConfiguredReplica
{
    /// <param name="add">Adds the election's work.</param>
    /// <param name="settings">Entries such as <c>shop:Standby=true</c>, below <c>AspireElection</c>.</param>
    public static Replica Create(Action<ElectionBuilder> add, params string[] settings) =>
        new("a", new InProcessStore(Poll.Clock), election =>
        {
            election.Services.AddSingleton<IConfiguration>(Of(settings));
            add(election);
        });

    public static IConfigurationRoot Of(params string[] settings) =>
        new ConfigurationBuilder().AddInMemoryCollection(settings.Select(Parse)).Build();

    public static void Reload(this Replica replica, params string[] settings)
    {
        var configuration = (IConfigurationRoot)replica.Host.Services.GetRequiredService<IConfiguration>();
        foreach (var (key, value) in settings.Select(Parse))
            configuration[key] = value;
        configuration.Reload();
    }

    private static KeyValuePair<string, string?> Parse(string setting) =>
        new($"AspireElection:{setting.Split('=', 2)[0]}", setting.Split('=', 2)[1]);
}
