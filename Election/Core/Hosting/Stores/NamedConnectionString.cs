using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Stores;

/// <summary>Finds a connection string under the same names as Aspire's client integrations.</summary>
internal static partial class NamedConnectionString
{
    /// <summary>Also tries the name that is valid in any environment variable, such as <c>shop_cache</c>.</summary>
    public static string? Find(IServiceProvider services, string name) =>
        services.GetService<IConfiguration>() is { } configuration
            ? configuration.GetConnectionString(name) ??
                configuration.GetConnectionString(NonPortablePart().Replace(name, "_"))
            : null;

    /// <summary>Names the setting in an error. Call it only for a name that was found, which is no secret.</summary>
    public static string Setting(string name) => $"ConnectionStrings:{name}";

    [GeneratedRegex("[^A-Za-z0-9]+|^(?=[0-9])")]
    private static partial Regex NonPortablePart();
}
