using System.Diagnostics.CodeAnalysis;
using AspireElection.AppHost.Publishing;
using Microsoft.Extensions.Configuration;

namespace AspireElection.AppHost;

/// <summary>Adapts the topology of <c>AppHost.cs</c> to the demo's flags and to this machine, and runs it.</summary>
internal sealed class Demo(TopologyOptions options)
{
    private const int InvalidSettingsExitCode = 2;
    private const string ElectionVariable = "LOCK_NAME";

    public string[] AspireArguments => options.AspireArguments;

    public int Replicas => options.Replicas;

    /// <summary>The name of the election, from the same sources and with the same default as in the worker.</summary>
    public string Election { get; } =
        new[] { Environment.GetEnvironmentVariable(ElectionVariable), ReadWorkerSetting(ElectionVariable) }
            .FirstOrDefault(name => !string.IsNullOrWhiteSpace(name))?.Trim() ?? "leader-election-demo";

    /// <summary>Reads the flags. Returns false after it has printed the help or the errors.</summary>
    public static bool TryCreate(string[] args, [NotNullWhen(true)] out Demo? demo, out int exitCode)
    {
        (demo, exitCode) = (null, 0);
        if (args.Contains("--help"))
        {
            Console.WriteLine(TopologyOptions.Help);
            return false;
        }

        if (!TopologyOptions.TryParse(args, Console.Error, out var options))
        {
            exitCode = InvalidSettingsExitCode;
            return false;
        }

        ProxyBypass.Apply();
        demo = new Demo(options);
        return true;
    }

    /// <summary>Writes the topology for deployment, and returns the exit code.</summary>
    public Task<int> PublishAsync(IDistributedApplicationBuilder builder) =>
        ReportErrorsAsync(() => builder.PublishAsync(options));

    /// <summary>Runs the application until it is stopped, and returns the exit code.</summary>
    public Task<int> RunAsync(
        IDistributedApplicationBuilder builder,
        IReadOnlyList<IResourceBuilder<IResourceWithConnectionString>> containers,
        IResourceBuilder<ProjectResource> worker,
        IResourceBuilder<ProjectResource> page) => ReportErrorsAsync(async () =>
    {
        builder.ValidateInheritedSettings();
        builder.UseFreeDashboardPorts();
        builder.WaitForProcessesOnShutdown();

        var store = await builder.ChooseStoreAsync(options, containers);
        foreach (var (project, port) in new[] { (worker, 5081), (page, 5080) })
        {
            project.WithEndpoint("http", http => http.Port = builder.FixedOrFreePort(project.Resource.Name, port))
                .WithPrebuiltAssembly()
                .WithStore(store)
                .WithoutTelemetryRetries();
        }

        if (store.Sqlite is not null) worker.WithEnvironment("ConnectionStrings__sqlite", store.Sqlite);
        var admin = await AdminAccess.GrantAsync(page.WithAspireLinks(), worker);
        builder.PrintAddresses(admin, options.Open);
        builder.ReportUnhealthyServers(store);
        builder.RestartOnExit(worker);
        builder.DisableHttpsCertificates();

        await using var app = builder.Build();
        await app.RunAsync();
        return 0;
    });

    private static string? ReadWorkerSetting(string key)
    {
        var file = Path.Combine(Path.GetDirectoryName(new Projects.Workers().ProjectPath)!, "appsettings.json");
        // The worker reports an invalid file.
        return new ConfigurationBuilder().SetFileLoadExceptionHandler(failure => failure.Ignore = true)
            .AddJsonFile(file, optional: true).Build()[key];
    }

    private static async Task<int> ReportErrorsAsync(Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (DistributedApplicationException exception)
        {
            await Console.Error.WriteLineAsync(exception.Message);
            return InvalidSettingsExitCode;
        }
    }
}
