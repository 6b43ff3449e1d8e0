using AspireElection.Hosting;

namespace AspireElection.Tests.Hosting;

internal static class Declarations
{
    /// <summary>Declares that a service ends its own work.</summary>
    public static void EndsItsWork(HostedServiceOptions options) => options.StartsOncePerProcess = false;
}
