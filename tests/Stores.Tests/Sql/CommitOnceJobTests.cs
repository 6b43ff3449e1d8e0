using System.Threading.Channels;
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Sql;

/// <summary>The key that each kind of run gives a transaction that commits once.</summary>
[Collection<SqlOnSqlite>]
public sealed class CommitOnceJobTests(SqliteDatabase database) : IAsyncDisposable
{
    private static readonly DateTimeOffset Noon = new(2020, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly FakeTimeProvider _clock = new(Noon);
    private readonly CommitOnceOptions _options = new() { Fence = { Table = SqlDatabase.NewName() } };
    private readonly Channel<string> _results = Channel.CreateUnbounded<string>();
    private Func<CancellationToken, Task> _work = _ => Task.CompletedTask;
    private TestElection? _store;
    private IHost? _host;

    private Candidate Node => _host!.GetElection("shop");

    [Fact]
    public async Task Run_now_uses_the_latest_occurrence_of_a_cron_job()
    {
        await StartAsync(JobSchedule.Cron("0 2 * * *"));
        Assert.Equal("03-01 02:00 True", await RunNowAsync());
        Assert.Equal("03-01 02:00 False", await RunNowAsync());

        _clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal("03-02 02:00 True", await NextResultAsync());
        Assert.Equal("03-02 02:00 False", await RunNowAsync());
    }

    [Fact]
    public async Task Run_now_finds_an_occurrence_that_is_years_ago()
    {
        await StartAsync(JobSchedule.Cron("0 2 29 2 *"));
        _clock.Advance(TimeSpan.FromDays(1200));
        Assert.Equal("02-29 02:00 True", await RunNowAsync());
    }

    [Fact]
    public async Task A_run_once_job_commits_each_version_once_even_if_the_store_forgets_it()
    {
        foreach (var (version, commits) in new[] { ("v1", true), ("v2", true), ("v1", false) })
        {
            _clock.Advance(TimeSpan.FromDays(1));
            await StartAsync(JobSchedule.Once(version));
            Assert.EndsWith($"{commits}", await NextResultAsync(), StringComparison.Ordinal);
            Assert.EndsWith("False", await RunNowAsync(), StringComparison.Ordinal);
            await DisposeAsync();
            // Each store counts its terms from the start.
            await database.QueryAsync($"DELETE FROM {_options.Fence.Table}");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_interval_or_manual_job_needs_a_key(bool isManual)
    {
        await StartAsync(isManual ? JobSchedule.Manual : JobSchedule.Every(TimeSpan.FromDays(1)));
        var first = isManual ? await RunNowAsync() : await NextResultAsync();
        Assert.Contains("Set CommitOnceOptions.Key", first, StringComparison.Ordinal);

        _options.Key = "2020-03-01";
        Assert.EndsWith("True", await RunNowAsync(), StringComparison.Ordinal);
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.EndsWith("False", await RunNowAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_canceled_run_rolls_back_although_its_token_was_not_passed()
    {
        await StartAsync(JobSchedule.Cron("0 2 * * *"));
        _work = async stopping =>
        {
            await Node.CancelJobAsync("invoices", CancellationToken.None);
            await Task.WhenAny(Task.Delay(Timeout.Infinite, stopping));
        };
        Assert.Contains("canceled", await RunNowAsync(), StringComparison.Ordinal);

        _work = _ => Task.CompletedTask;
        Assert.EndsWith("True", await RunNowAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_function_that_returns_after_ApplicationStopping_is_rolled_back()
    {
        _work = _ =>
        {
            _host!.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            return Task.CompletedTask;
        };
        await StartAsync(JobSchedule.Once("v1"));

        Assert.Contains("canceled", await NextResultAsync(), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is null)
            return;

        await _host.StopAsync();
        _host.Dispose();
        _host = null;
        await _store!.DisposeAsync();
    }

    private async Task StartAsync(JobSchedule schedule)
    {
        _store = new TestElection(_clock);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection("shop").UseStore(_store).AddLeaderJob("invoices", schedule, RunAsync);
        _host = builder.Build();
        await _host.StartAsync();
        await _store.LeadAsync(Node);
    }

    private async Task RunAsync(JobContext context, CancellationToken stopping)
    {
        try
        {
            await using var connection = database.CreateConnection();
            var hasCommitted =
                await connection.CommitOnceAsync(context, _options, (_, _) => _work(stopping), CancellationToken.None);
            _results.Writer.TryWrite(FormattableString.Invariant($"{context.Occurrence:MM-dd HH:mm} {hasCommitted}"));
        }
        catch (Exception error) when (error is InvalidOperationException or OperationCanceledException)
        {
            _results.Writer.TryWrite(error.Message);
        }
    }

    private async Task<string> RunNowAsync()
    {
        await _store!.RunJobAsync(Node, "invoices");
        return await NextResultAsync();
    }

    private Task<string> NextResultAsync() => _results.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
}
