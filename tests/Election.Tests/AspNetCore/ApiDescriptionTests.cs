using AspireElection.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.AspNetCore;

/// <summary>Tests the descriptions from which an application generates its OpenAPI document.</summary>
[Suite(TestSuite.Smoke)]
public sealed class ApiDescriptionTests
{
    [Fact]
    public async Task The_page_is_not_described_and_each_admin_route_declares_its_parameters()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddEndpointsApiExplorer().AddAuthorization();
        builder.AddElection("shop", options => options.WarmUp = false).UseInProcess();
        await using var app = builder.Build();
        app.MapElectionDashboard("/election", "admins");
        app.MapElectionAdmin("/admin", "admins");
        await app.StartAsync();

        var operations =
            from api in app.Services.GetRequiredService<IApiDescriptionGroupCollectionProvider>()
                .ApiDescriptionGroups.Items.SelectMany(controller => controller.Items)
            let parameters = string.Join(' ', api.ParameterDescriptions.Select(parameter => parameter.Name))
            let statuses = string.Join(' ', api.SupportedResponseTypes.Select(response => response.StatusCode))
            select $"{api.HttpMethod} {api.RelativePath} ({parameters}): {statuses}";

        Assert.Equal(
            [
                "GET admin/{name}/jobs (name): 200",
                "GET admin/{name}/jobs/{job}/unfinished (name job from through key): 200",
                "POST admin/{name}/jobs/{job}/cancel (name job): 202",
                "POST admin/{name}/jobs/{job}/dismiss (name job scheduledTime): 202",
                "POST admin/{name}/jobs/{job}/partitions/dismiss (name job key scheduledTime): 202",
                "POST admin/{name}/jobs/{job}/partitions/run (name job key): 202",
                "POST admin/{name}/jobs/{job}/partitions/run-occurrence (name job key scheduledTime): 202",
                "POST admin/{name}/jobs/{job}/pause (name job): 202",
                "POST admin/{name}/jobs/{job}/resume (name job): 202",
                "POST admin/{name}/jobs/{job}/retry (name job scheduledTime): 202",
                "POST admin/{name}/jobs/{job}/run (name job): 202",
                "POST admin/{name}/jobs/{job}/run-occurrence (name job scheduledTime): 202",
                "POST admin/{name}/jobs/{job}/unfinished/dismiss (name job from through key): 202",
                "POST admin/{name}/jobs/{job}/unfinished/retry (name job from through key): 202",
                "POST admin/{name}/resign (name): 202",
            ],
            operations.Order(StringComparer.Ordinal));
        await app.StopAsync();
    }
}
