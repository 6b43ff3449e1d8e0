using System.Globalization;
using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>
/// Describes the partition of a key, the partition at an index, or all partitions of a service, as plain text. It keeps
/// thousands of keys out of the page and its live updates.
/// </summary>
internal static class PartitionLookup
{
    /// <summary>The response header from which partitions.js learns which cell to mark.</summary>
    private const string IndexHeader = "Partition-Index";

    /// <summary>The response header with the value of the button that runs the partition.</summary>
    private const string IdHeader = "Partition-Id";

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    public static void MapPartitionLookup(this RouteGroupBuilder group, ElectionPage page) =>
        group.MapGet(
            $"/{PageLinks.PartitionsPath}",
            PageEndpoints.ToDelegate(http => RespondAsync(http, page.Get<ElectionMonitors>())));

    /// <summary>Removes the spaces around a key, unless it is blank or a partition has exactly that key.</summary>
    public static string TrimPastedKey(PartitionMap map, string key)
    {
        var isExact = string.IsNullOrWhiteSpace(key) || map.ListWithRemoved().Any(each => each.Key == key);
        return isExact ? key : key.Trim();
    }

    /// <summary>No response repeats the query, so that a link cannot put arbitrary text on the page's origin.</summary>
    private static async Task<IResult> RespondAsync(HttpContext http, ElectionMonitors monitors)
    {
        PageEndpoints.DropTrace(http);
        var query = http.Request.Query;
        await monitors.RecordViewAsync();
        var service = monitors.Snapshots.FirstOrDefault(s => s.Election == query["election"])
            ?.Partitioned.FirstOrDefault(s => s.Name == query["service"]);
        if (service?.Map is not { } map)
        {
            return Text(
                "The page has not read a partitioned service or job with this 'election' and 'service'.",
                StatusCodes.Status404NotFound);
        }

        var note = service.Error is null ? "" : $"This may be out of date. {service.Error}\n";
        if (query.TryGetValue("key", out var key))
        {
            var trimmed = TrimPastedKey(map, key.ToString());
            var subject = trimmed == key ? "The key" : "Without the spaces around it, the key";
            var label = map.HasFixedCount ? $"{subject} hashes to partition" : "Partition";
            return await DescribeAsync(map.Find(trimmed), label);
        }

        if (!query.TryGetValue("index", out var text))
        {
            var lines = map.Partitions.Select(each => Line(map, "Partition", each, service.FailureOf(each)));
            return Text(note + string.Join('\n', lines));
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? await DescribeAsync(map.Partitions.ElementAtOrDefault(index), "Partition")
            : Text("The 'index' parameter must be an integer, at least 0.", StatusCodes.Status400BadRequest);

        async Task<IResult> DescribeAsync(PartitionState? partition, string label)
        {
            if (partition is null)
                return Text($"{note}There is no such partition.");
            http.Response.Headers[IndexHeader] = partition.Index.ToString(CultureInfo.InvariantCulture);
            http.Response.Headers[IdHeader] = CommandSubmission.IdOf(map.Service, partition.Key);
            try
            {
                var state = await new TimedReader(ReadTimeout)
                    .ReadAsync(timeout => map.GetJobStateAsync(partition, timeout), http.RequestAborted);
                return Text(note + Line(map, label, partition, JobFailure.Of(state)) + DescribeRuns(partition, state));
            }
            catch (Exception) when (!http.RequestAborted.IsCancellationRequested)
            {
                return Text($"{note}{Line(map, label, partition, null)}\nIts runs cannot be read from the store.");
            }
        }
    }

    /// <summary>Returns the lines that explain why a partition has or has not run.</summary>
    private static string DescribeRuns(PartitionState partition, JobState? state)
    {
        if (state is null)
            return "";
        // The schedule of a partition has its key's zone.
        var schedule = partition.TimeZone is null ? null : JobSchedule.ParseCron(state.Schedule);
        var zone = schedule?.Zone ?? TimeZoneInfo.Utc;
        var failure = state.LastRuns.LastOrDefault(run => run.HasFailed);
        var (text, failedAt) =
            state.LastError is null ? (failure?.Error, failure?.Started) : (state.LastError, state.LastRun);
        var error = (text, failedAt) switch
        {
            (null, _) => "",
            (_, null) => $"\nLast error: {JobText.Message(text)}",
            _ => $"\nLast error, {Time(failedAt)}: {JobText.Message(text)}",
        };
        if (state.LastRuns is [.., { Outcome: PastRun.Canceled or PastRun.Missed } last])
            error += $"\nLast run: {last.Outcome}, {Time(last.Started)}";
        return state.Schedule == JobState.ServiceSchedule
            ? error
            : $"\nLast success: {Time(state.LastSuccess)}\nNext run: {Time(state.NextRun)}{error}";

        string Time(DateTimeOffset? time) => time is null
            ? "none"
            : FormattableString.Invariant(
                $"{TimeZoneInfo.ConvertTime(time.Value, zone):yyyy-MM-dd HH:mm:ss} {zone.Id}");
    }

    private static string Line(PartitionMap map, string label, PartitionState partition, JobFailure? failure) =>
        $"{label} {PartitionText.Key(partition)}: {PartitionText.State(map, partition, failure)}";

    private static IResult Text(string text, int status = StatusCodes.Status200OK) =>
        Results.Text($"{text}\n", "text/plain; charset=utf-8", statusCode: status);
}
