using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Benchmarks.Rounds;
using AspireElection.Stores.AzureBlob;
using AspireElection.Stores.Sql;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures handovers and failovers on MariaDB and Azurite, whose followers poll.</summary>
internal sealed class RecordStoreFailovers : IPart
{
    public string Name => "record-failovers";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(run.Quick ? 75 : 185);

    public async Task MeasureAsync(Run run)
    {
        var (sql, getLock) = await Elector.OnMariaDbAsync(run.Servers);
        var blob = await Elector.OnAzuriteAsync(run.Servers);
        await CreateContest(seconds: 25, new SqlStoreOptions().PollPeriod, warmUpRounds: 2).RunInterleavedAsync(
            new Pair(sql, Names.Resigned) { Baseline = getLock }, new Pair(getLock, Names.Resigned));
        await CreateContest(seconds: 30, new AzureBlobStoreOptions().PollPeriod, warmUpRounds: 1)
            .RunInterleavedAsync(new Pair(blob, Names.Resigned) { Baseline = getLock });
        await CreateContest(seconds: 10, TimeSpan.Zero, warmUpRounds: 1)
            .RunInterleavedAsync(new Pair(getLock, Names.Killed));
        // The remaining lease depends only on the time since the last renewal, so kills are spread over that period.
        await CreateContest(seconds: 85, Elector.LeaseDuration / 3, warmUpRounds: 0)
            .RunConcurrentlyAsync([new Pair(sql, Names.Killed) { Baseline = getLock }, new Pair(blob, Names.Killed)]);
        Target.ReportMissed(run, Name);

        Contest CreateContest(double seconds, TimeSpan period, int warmUpRounds) =>
            new(run, TimeSpan.FromSeconds(run.Quick ? seconds / 4 : seconds))
            {
                WarmUpRounds = warmUpRounds,
                SettlingTime = TimeSpan.FromSeconds(0.25),
                Period = period,
            };
    }
}
