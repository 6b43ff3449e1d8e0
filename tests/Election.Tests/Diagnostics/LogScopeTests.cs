using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Ordinary;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Uses real threads, because a scope must follow the work onto its dedicated thread.</summary>
[Suite(TestSuite.Smoke)]
public sealed class LogScopeTests
{
    [Fact]
    public async Task Each_run_and_service_has_a_scope_with_its_election_job_key_time_and_attempt()
    {
        var (scopes, seen) = (new LoggerExternalScopeProvider(), new ConcurrentBag<string>());
        await using var store = new InProcessStore();
        await using var replica = await new Replica("a", store, election => election
            .AddLeaderJob("seed", JobSchedule.Once("v1"), (context, _) => RecordAsync(context))
            .AddPartitionedJob("bill", JobSchedule.Every(TimeSpan.FromDays(1)), 1, (run, _) => RecordAsync(run))
            .AddHostedService(_ => new QueueReader(_ => RecordAsync(null)))
            .Services.AddSingleton<IExternalScopeProvider>(scopes)
            .AddLogging(logging => logging.AddConsole().AddFilter<ConsoleLoggerProvider>(_ => false))).StartAsync();

        await Wait.UntilAsync(() => seen.Count == 3, "all work has started");

        Assert.Equal(
            [
                "[Election, shop][Job, bill][Partition, 0][ScheduledTime, TIME][Attempt, 1]",
                "[Election, shop][Job, QueueReader]",
                "[Election, shop][Job, seed][ScheduledTime, TIME][Attempt, 1]",
            ],
            seen.Order(StringComparer.OrdinalIgnoreCase));

        async Task RecordAsync(JobContext? run)
        {
            await Task.Yield();
            List<KeyValuePair<string, object?>> pairs = [];
            scopes.ForEachScope((scope, to) => to.AddRange((IEnumerable<KeyValuePair<string, object?>>)scope!), pairs);
            seen.Add(string.Concat(pairs).Replace($"{run?.ScheduledTime ?? default:O}", "TIME"));
        }
    }
}
