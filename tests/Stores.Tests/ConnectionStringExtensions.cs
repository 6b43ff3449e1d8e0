using AspireElection.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests;

internal static class ConnectionStringExtensions
{
    /// <summary>Replaces the host's configuration with one that has only the given connection string.</summary>
    public static ElectionBuilder WithConnectionString(this ElectionBuilder election, string name, string value)
    {
        election.Services.AddSingleton<IConfiguration>(
            new ConfigurationBuilder().AddInMemoryCollection([new($"ConnectionStrings:{name}", value)]).Build());
        return election;
    }
}
