using AspireElection.Hosting;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Files;

/// <summary>These tests set variables of the process, so no other test may run beside them.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class ContainerTests : IDisposable
{
    private const string Image = "DOTNET_RUNNING_IN_CONTAINER";
    private const string Pod = "KUBERNETES_SERVICE_HOST";

    [Theory]
    [InlineData(Image, "true", "Production", false)]
    [InlineData(Image, "1", "Staging", true)]
    [InlineData(Pod, "127.0.0.1", "Production", false)]
    public async Task The_default_folder_fails_the_start_in_a_container(
        string variable, string value, string environment, bool hasOptions)
    {
        Environment.SetEnvironmentVariable(variable, value);
        using var host =
            Build(environment, election => _ = hasOptions ? election.UseFile(_ => { }) : election.UseFile());

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        var failure = Assert.Single(error.Failures);
        Assert.StartsWith("Election 'shop': FileStoreOptions.Folder is not set", failure, StringComparison.Ordinal);
        Assert.Contains(variable, failure, StringComparison.Ordinal);
        Assert.Contains("a volume that all nodes share", failure, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true", "Development")]
    [InlineData("false", "Production")]
    [InlineData(null, "Production")]
    public void The_default_folder_is_accepted_in_Development_and_outside_a_container(string? value, string environment)
    {
        Environment.SetEnvironmentVariable(Image, value);
        using var host = Build(environment, election => election.UseFile());

        Assert.Equal("file", host.GetElection("shop").Store.Kind);
    }

    [Fact]
    public async Task Containers_with_an_explicit_folder_hand_over_leadership()
    {
        Environment.SetEnvironmentVariable(Image, "true");
        using var folder = new LockFolder();

        await TwoHosts.AssertHandoverAsync(election => election.UseFile(folder.Path));
    }

    [Fact]
    public async Task A_TestElection_replaces_the_default_folder_in_a_container()
    {
        Environment.SetEnvironmentVariable(Image, "true");
        await using var test = new TestElection();
        using var host = Build("Production", election => election.UseFile().UseStore(test).UseFile());

        await host.StartAsync();
        await test.LeadAsync(host.GetElection("shop"));

        Assert.True(host.GetElection("shop").IsLeader);
        await host.StopAsync();
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(Image, null);
        Environment.SetEnvironmentVariable(Pod, null);
    }

    private static IHost Build(string environment, Action<ElectionBuilder> useStore)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        useStore(builder.AddElection("shop"));
        return builder.Build();
    }
}
