using System.Globalization;
using AspireElection.Benchmarks.Report;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.Tests.Servers;
using Microsoft.Extensions.Hosting;
using MySqlConnector;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures what one run of an empty job adds to MariaDB's binary log, if all histories are full.</summary>
internal sealed class JobRunBytes : IPart
{
    private const int OtherJobs = 20;
    private const int MeasuredRuns = 100;

    private static readonly JobSchedule s_often = JobSchedule.Every(TimeSpan.FromMilliseconds(50));

    public string Name => "sql-bytes";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(90);

    public async Task MeasureAsync(Run run)
    {
        await using var server = MariaDbServer.WithBinaryLog();
        await server.StartAsync();
        await RunAsync(OtherJobs + 1, PastRun.Kept, _ => Task.CompletedTask);
        var sizes = new long[MeasuredRuns + 2];
        await RunAsync(1, sizes.Length, async number => sizes[number] = Convert.ToInt64(
            await server.QueryAsync(
                "SELECT variable_value FROM information_schema.global_status " +
                "WHERE variable_name = 'BINLOG_BYTES_WRITTEN'"),
            CultureInfo.InvariantCulture));
        var bytes = (sizes[^1] - sizes[1]) / (double)MeasuredRuns;
        run.Add(new Figure(Names.Of(Names.MariaDb, Names.Own, Names.BytesPerRun), string.Empty, [bytes]));
        Target.ReportMissed(run, Name);

        async Task RunAsync(int dueJobs, int runs, Func<int, Task> onRun)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            var election = builder.AddElection("shop").UseSql(_ => new MySqlConnection(server.ConnectionString));
            List<Task> finished = [];
            for (var job = 0; job <= OtherJobs; job++)
            {
                var (count, done) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
                election.AddLeaderJob($"job-{job}", job < dueJobs ? s_often : JobSchedule.Manual, async (_, _) =>
                {
                    if (count < runs)
                        await onRun(count++);
                    else
                        done.TrySetResult();
                });
                finished.Add(done.Task);
            }

            using var host = builder.Build();
            await host.StartAsync(run.Stop);
            await Task.WhenAll(finished.Take(dueJobs)).WaitAsync(TimeSpan.FromMinutes(3), run.Stop);
            await host.StopAsync();
        }
    }
}
