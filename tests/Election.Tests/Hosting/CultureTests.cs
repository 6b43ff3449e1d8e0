using System.Globalization;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Diagnostics;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests a host that is started with another culture than the default of the process.</summary>
public sealed class CultureTests
{
    private readonly CapturingLogger _log = new(LogLevel.Warning);
    private readonly string _defaultSeparator = NumberFormatInfo.CurrentInfo.NumberDecimalSeparator;

    private IEnumerable<string> Warnings =>
        _log.Lines.Where(line => line.Contains("DefaultThreadCurrentCulture", StringComparison.Ordinal));

    [Fact]
    public async Task Another_culture_is_reported_once_and_jobs_keep_the_default()
    {
        string? separator = null;
        await using var test = new TestElection();
        var builder = CreateBuilder(decimalSeparator: "'");
        builder.AddElection("other").UseInProcess().AddLeaderJob("import", JobSchedule.Manual, ImportAsync);
        builder.AddElection("shop").UseStore(test).AddLeaderJob("import", JobSchedule.Manual, ImportAsync);
        using var host = builder.Build();

        await host.StartAsync();
        await test.LeadAsync(host.GetElection("shop"));
        await test.RunJobAsync(host.GetElection("shop"), "import");
        await host.StopAsync();

        Assert.Single(Warnings);
        Assert.Equal(_defaultSeparator, separator);

        Task ImportAsync(JobContext context, CancellationToken stopping)
        {
            separator = NumberFormatInfo.CurrentInfo.NumberDecimalSeparator;
            return Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("'", false)]
    public async Task An_equal_culture_or_a_host_without_work_gets_no_warning(string? separator, bool hasWork)
    {
        var builder = CreateBuilder(separator ?? _defaultSeparator);
        var election = builder.AddElection("shop").UseInProcess();
        if (hasWork)
            election.AddLeaderJob("import", JobSchedule.Manual, (_, _) => Task.CompletedTask);
        using var host = builder.Build();

        await host.StartAsync();
        await host.StopAsync();

        Assert.Empty(Warnings);
    }

    /// <summary>The culture belongs to the execution context, so it ends with the calling test.</summary>
    private HostApplicationBuilder CreateBuilder(string decimalSeparator)
    {
        var culture = (CultureInfo)CultureInfo.CurrentCulture.Clone();
        culture.NumberFormat.NumberDecimalSeparator = decimalSeparator;
        CultureInfo.CurrentCulture = culture;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log);
        return builder;
    }
}
