namespace AspireElection.AppHost;

/// <summary>Excludes loopback addresses from an HTTP proxy that is configured in the environment.</summary>
internal static class ProxyBypass
{
    private const string LoopbackHosts = "localhost,127.0.0.1,[::1]";

    private static readonly string[] s_proxyVariables =
        ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];

    /// <summary>Adds the loopback addresses to <c>NO_PROXY</c> for this process and its children.</summary>
    /// <remarks>
    /// Unlike other clients, .NET also sends loopback requests through the proxy. Health checks would fail, so
    /// resources would wait for their servers forever, and all telemetry would be lost.
    /// </remarks>
    public static void Apply()
    {
        if (!Array.Exists(s_proxyVariables, name =>
            !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(name)))) return;
        // HTTP clients differ in whether they read no_proxy or NO_PROXY first, so both are set.
        var existing = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        var bypass = string.IsNullOrEmpty(existing) ? LoopbackHosts : $"{existing},{LoopbackHosts}";
        Environment.SetEnvironmentVariable("no_proxy", bypass);
        Environment.SetEnvironmentVariable("NO_PROXY", bypass);
    }
}
