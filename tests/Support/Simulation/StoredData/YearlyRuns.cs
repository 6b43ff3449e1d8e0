using AspireElection.Jobs;
using AspireElection.Tests.StoredData.Parts;

namespace AspireElection.Tests.StoredData;

/// <summary>Names the occurrences of <see cref="OccurrencesPart.Schedule"/> by their years.</summary>
internal static class YearlyRuns
{
    public static IEnumerable<int> Years(int first, int last) => Enumerable.Range(first, last - first + 1);

    public static RunFilter Between(int first, int last) =>
        new() { From = OccurrencesPart.NewYear(first), Through = OccurrencesPart.NewYear(last) };

    public static string RunIn(string job, int year) => FixtureNode.RunAt(job, OccurrencesPart.NewYear(year));

    extension(FixtureNode node)
    {
        /// <summary>The year of the last occurrence before the recording.</summary>
        public int LastYear => node.CronTime.Year;

        /// <summary>Lists the unfinished and owed occurrences of a leader job, or of one key.</summary>
        public async Task<List<UnfinishedOccurrence>> ListUnfinishedAsync(string job, string? key = null) =>
            await node.Election.GetUnfinishedRunsAsync(job).Where(run => run.Key == key).ToListAsync();

        public async Task<List<int>> ListYearsAsync(string job, string? key = null) =>
            (await node.ListUnfinishedAsync(job, key)).ConvertAll(run => run.ScheduledTime.Year);

        public Task UntilYearsAsync(string job, IEnumerable<int> years, string? key = null) => node.UntilAsync(
            $"'{job}' lists the years [{string.Join(", ", years)}] for {key ?? "the leader"}",
            async () => years.SequenceEqual(await node.ListYearsAsync(job, key)));

        public async Task<JobState?> FindKeyAsync(string job, string key)
        {
            var map = await node.Election.GetPartitionsAsync(job);
            return map.Find(key) is { } partition ? await map.GetJobStateAsync(partition) : null;
        }

        public Task UntilKeyAsync(string job, string key, string description, Func<JobState, bool> condition) =>
            node.UntilAsync(
                $"'{job}' {description} for {key}",
                async () => await node.FindKeyAsync(job, key) is { } state && condition(state));
    }
}
