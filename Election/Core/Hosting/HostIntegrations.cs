using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>Connects an election to the environment of its host: a web server and an Aspire AppHost.</summary>
internal static class HostIntegrations
{
    /// <summary>
    /// The integration of the AspireElection.AspNetCore package, or null if the application does not reference it. The
    /// name must be a constant, so that the trimmer keeps the type and its constructor.
    /// </summary>
    private static readonly IHostIntegration? s_web =
        Type.GetType("AspireElection.AspNetCore.WebIntegration, AspireElection.AspNetCore") is { } type
            ? Activator.CreateInstance(type) as IHostIntegration
            : null;

    public static void Add(IServiceCollection services, string election)
    {
        AppHostClient.AddTo(services, election, Environment.GetEnvironmentVariable);
        s_web?.Add(services);
    }
}

/// <summary>Lets a package that Core cannot reference add its services to every election.</summary>
internal interface IHostIntegration
{
    void Add(IServiceCollection services);
}
