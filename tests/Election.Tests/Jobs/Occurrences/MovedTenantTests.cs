using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests which dates a nightly job bills around an unusual change of a tenant's zone.</summary>
public sealed class MovedTenantTests
{
    private const string Key = "tenant";
    private const string West = "America/Los_Angeles";

    private static readonly DateTimeOffset Start = new(2027, 3, 1, 5, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task A_move_by_a_whole_day_gives_the_next_date_another_instant()
    {
        await using var shop = await Shop.StartAsync(new PartitionKey(Key) { TimeZone = "Pacific/Honolulu" });
        await shop.AdvanceAsync(hours: 8);

        shop.Keys[0] = new(Key) { TimeZone = "Pacific/Kiritimati" };
        await shop.AdvanceAsync(hours: 24);

        Assert.Equal([1, 2, 3], shop.Bills.Select(time => time.Day));
        Assert.Distinct(shop.Bills);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_move_does_not_run_an_imported_date(bool isDismissed)
    {
        await using var shop = await Shop.StartAsync(new PartitionKey("other", Ends: Start));
        await shop.AdvanceAsync(hours: 47);
        shop.Keys.Add(new(Key, Begins: Start));
        await shop.AdvanceAsync(hours: 0);
        if (isDismissed)
            await shop.Node.DismissUnfinishedRunsAsync("bill", RunFilter.All);
        await shop.AdvanceAsync(hours: 1);

        shop.Keys[1] = shop.Keys[1] with { TimeZone = West };
        await shop.AdvanceAsync(hours: 36);

        Assert.Equal([4], shop.Bills.Select(time => time.Day));
    }

    [Fact]
    public async Task A_corrected_zone_decides_the_first_date_of_a_new_tenant()
    {
        await using var shop = await Shop.StartAsync(new PartitionKey(Key, Start) { TimeZone = "America/LosAngeles" });
        await shop.AdvanceAsync(hours: 48);

        shop.Keys[0] = shop.Keys[0] with { TimeZone = West };
        await shop.AdvanceAsync(hours: 6);

        Assert.Equal([1, 2, 3], shop.Bills.Select(time => time.Day));
        Assert.All(shop.Bills, time => Assert.Equal(-8, time.Offset.TotalHours));
    }

    [Fact]
    public async Task A_time_that_daylight_saving_skips_until_midnight_keeps_its_date()
    {
        await using var shop = await Shop.StartAsync(new(Key) { TimeZone = "America/Nuuk" }, "30 23 * * *");

        await shop.AdvanceAsync(hours: 29 * 24);

        Assert.Equal(Enumerable.Range(1, 29), shop.Bills.Select(time => time.Day));
    }

    [Fact]
    public void A_stored_zone_that_no_longer_exists_loses_no_date()
    {
        var served = new DateTimeOffset(2027, 3, 1, 2, 0, 0, TimeSpan.FromHours(-8));
        var stored = new SavedPlan
        {
            Schedule = "0 2 * * * US/Retired",
            Scheduled = served.AddDays(1),
            LastServed = served,
            Backlog = new() { OwedSince = Start },
        };
        var schedule = JobSchedule.Cron("0 2 * * *", "Asia/Tokyo").RunEveryOccurrence();
        var past = new JobHistory(stored, served, HasCrashed: false, WasInterrupted: false, Versions: []);

        var plan = JobRules.Restore(past, schedule, JobRetry.Default, 0, default, new(served.AddDays(2), default));

        Assert.Equal([2, 3], plan.Backlog.Owed.Ranges.SelectMany(range => range.ListTimes()).Select(t => t.Day));
        Assert.Equal(4, plan.Scheduled!.Value.Wall.Day);
    }

    private sealed class Shop : IAsyncDisposable
    {
        private readonly TestElection _test = new(new FakeTimeProvider(Start));
        private readonly IHost _host;

        private Shop(string expression)
        {
            var builder = Host.CreateEmptyApplicationBuilder(settings: null);
            builder.AddElection("shop").UseStore(_test).AddPartitionedJob(
                "bill",
                JobSchedule.Cron(expression).RunEveryOccurrence(),
                (_, _) => Task.FromResult<IEnumerable<PartitionKey>>([.. Keys]),
                (context, _) =>
                {
                    Bills.Add(context.Occurrence);
                    return Task.CompletedTask;
                });
            _host = builder.Build();
        }

        public List<PartitionKey> Keys { get; } = [];

        public List<DateTimeOffset> Bills { get; } = [];

        public Candidate Node => _host.GetElection("shop");

        public static async Task<Shop> StartAsync(PartitionKey key, string expression = "0 2 * * *")
        {
            var shop = new Shop(expression);
            shop.Keys.Add(key);
            await shop._host.StartAsync();
            await shop._test.LeadAsync(shop.Node);
            return shop;
        }

        public Task AdvanceAsync(double hours) => _test.AdvanceAsync(TimeSpan.FromHours(hours));

        public async ValueTask DisposeAsync()
        {
            await _host.StopAsync();
            _host.Dispose();
            await _test.DisposeAsync();
        }
    }
}
