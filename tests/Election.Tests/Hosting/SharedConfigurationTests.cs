using AspireElection.Hosting;
using Microsoft.Extensions.Configuration;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests hosts that share one configuration, as those of a test suite do.</summary>
[Suite(TestSuite.Smoke)]
public sealed class SharedConfigurationTests
{
    /// <summary>
    /// A handler that is left keeps its host in memory. Whole hosts start too slowly to race reliably, so the test
    /// creates only their listeners.
    /// </summary>
    [Fact]
    public async Task Listeners_that_are_disposed_in_parallel_leave_only_the_applications_handler()
    {
        using var folder = new SettingsFolder();
        folder.Save("shared.json", "{}");
        var configuration = new ConfigurationBuilder()
            .AddJsonFile(folder, "shared.json", optional: false, reloadOnChange: true)
            .Build();
        var source = ((FileConfigurationProvider)configuration.Providers.Single()).Source;
        Action<FileLoadExceptionContext> own = _ => { };
        source.OnLoadException = own;

        var threads = Enumerable.Range(0, 4)
            .Select(_ => Task.Factory.StartNew(CreateAndDisposeListeners, TaskCreationOptions.LongRunning));
        await Task.WhenAll(threads);

        Assert.Equal(own, Assert.Single(source.OnLoadException.GetInvocationList()));

        void CreateAndDisposeListeners()
        {
            for (var host = 0; host < 10_000; host++)
                new FailedReloadListener(configuration, TimeProvider.System, () => { }).Dispose();
        }
    }
}
