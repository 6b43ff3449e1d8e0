using System.Globalization;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>Tests a host that is started with other cultures than the defaults of the process.</summary>
public sealed class CultureTests : IAsyncLifetime
{
    private static readonly JobSchedule Once = JobSchedule.Once("v1");

    private readonly InProcessStore _store = new();
    private readonly Journal _journal = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task All_work_has_the_cultures_of_the_code_that_starts_the_host()
    {
        await using var replica = new Replica(
            "one",
            _store,
            election => election
                .AddMigrations<IServiceProvider>((_, _) => RecordAsync(_journal, "migration"))
                .AddLeaderJob("job", Once, (_, _) => RecordAsync(_journal, "job"))
                .AddPartitionedJob("tenants", Once, ListAsync, (_, _) => RecordAsync(_journal, "tenant"))
                .AddHostedService<Service>()
                .Services.AddSingleton(_journal),
            options => options.WhileLeading.Add(_ => RecordAsync(_journal, "function")));
        SetCultures("a", "b");

        await replica.StartAsync();

        foreach (var work in new[] { "migration", "job", "keys", "tenant", "service", "function" })
            await _journal.UntilAsync($"{work}: a b");

        async Task<IEnumerable<string>> ListAsync(IServiceProvider services, CancellationToken token)
        {
            await RecordAsync(_journal, "keys");
            return ["north"];
        }
    }

    [Fact]
    public async Task A_job_has_the_cultures_of_an_early_wait_and_then_of_the_start_but_not_of_a_request()
    {
        await using var replica = new Replica("one", _store, election =>
            election.AddLeaderJob("job", Once, (_, _) => RecordAsync(_journal, "job")));

        SetCultures("a", "b");
        await replica.WaitForAsync("job");
        SetCultures("c", "d");
        await replica.StartAsync();
        SetCultures("e", "f");
        await replica.Node.RunJobAsync("job");
        await replica.WaitForAsync("job");

        Assert.Equal(["job: a b", "job: c d"], _journal.Lines);
    }

    [Fact]
    public async Task A_candidate_without_a_host_leads_with_the_cultures_of_the_code_that_starts_it()
    {
        var options = new ElectionOptions { WhileLeading = { _ => RecordAsync(_journal, "function") } };
        await using var candidate = new Candidate("shop", _store, options);
        SetCultures("a", "b");

        await candidate.StartAsync();

        await _journal.UntilAsync("function: a b");
    }

    private static async Task RecordAsync(Journal journal, string work)
    {
        await Task.Yield();
        journal.Write($"{work}: {Mark(CultureInfo.CurrentCulture)} {Mark(CultureInfo.CurrentUICulture)}");

        static string Mark(CultureInfo culture) => culture.NumberFormat.CurrencySymbol;
    }

    /// <summary>The cultures belong to the execution context, so they end with the calling test.</summary>
    private static void SetCultures(string mark, string uiMark)
    {
        CultureInfo.CurrentCulture = Create(mark);
        CultureInfo.CurrentUICulture = Create(uiMark);

        static CultureInfo Create(string mark)
        {
            var culture = (CultureInfo)CultureInfo.CurrentCulture.Clone();
            culture.NumberFormat.CurrencySymbol = mark;
            return culture;
        }
    }

    private sealed class Service(Journal journal) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await RecordAsync(journal, "service");
            await Task.Delay(Timeout.Infinite, stoppingToken);
        }
    }
}
