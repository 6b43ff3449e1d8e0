using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace AspireElection.Tests.Hosting;

internal static class HostNames
{
    /// <summary>Replaces the names of the host's environment and application.</summary>
    public static ElectionBuilder RunAs(this ElectionBuilder election, string environment, string application = "Shop")
    {
        election.Services.AddSingleton<IHostEnvironment>(
            new HostingEnvironment { EnvironmentName = environment, ApplicationName = application });
        return election;
    }
}
