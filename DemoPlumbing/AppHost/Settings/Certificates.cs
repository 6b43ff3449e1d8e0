namespace AspireElection.AppHost;

/// <summary>The demo uses only HTTP, so Aspire need not warn that no development certificate is trusted.</summary>
internal static class Certificates
{
    /// <summary>Aspire warns if any resource could use the certificate, which includes a Redis container.</summary>
    public static void DisableHttpsCertificates(this IDistributedApplicationBuilder builder)
    {
#pragma warning disable ASPIRECERTIFICATES001 // Aspire has no other way to opt out.
        foreach (var project in builder.Resources.OfType<DotnetProjectResource>())
            builder.CreateResourceBuilder(project).WithoutHttpsCertificate();
        foreach (var container in builder.Resources.OfType<ContainerResource>())
            builder.CreateResourceBuilder(container).WithoutHttpsCertificate();
        foreach (var server in builder.Resources.OfType<LocalServerResource>())
            builder.CreateResourceBuilder(server).WithoutHttpsCertificate();
#pragma warning restore ASPIRECERTIFICATES001
    }
}
