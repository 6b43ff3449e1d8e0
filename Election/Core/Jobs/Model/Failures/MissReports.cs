using System.Globalization;

namespace AspireElection.Jobs;

/// <summary>
/// Makes one node report the occurrences that the partitions of a job have missed together. Misses belong to an earlier
/// report if they overlap it. Thread-safe.
/// </summary>
internal sealed class MissReports(JobCommandStore store, string job)
{
    private readonly Lock _gate = new();
    private DateTimeOffset _through;

    /// <summary>Returns false if this node has already seen any of the occurrences.</summary>
    public bool TryAdd(DateTimeOffset first, DateTimeOffset last)
    {
        lock (_gate)
        {
            var isNew = first > _through;
            _through = last > _through ? last : _through;
            return isNew;
        }
    }

    /// <summary>Returns false if another node has reported any of the occurrences. It never throws.</summary>
    public async Task<bool> TryClaimAsync(DateTimeOffset first, DateTimeOffset last, CancellationToken stopping)
    {
        var key = $"reported-misses/{job}";
        bool? isNew = null;
        try
        {
            await store.WriteAsync(
                (_, commands) =>
                {
                    var through = JobCommands.ParseId(commands.Find(key)) ?? 0;
                    // A write that is repeated may find its own value.
                    isNew ??= first.UtcTicks > through;
                    return last.UtcTicks > through ? [(key, last.UtcTicks.ToString(CultureInfo.InvariantCulture))] : [];
                },
                stopping);
        }
        catch (Exception)
        {
            // A second report is better than none.
        }

        return isNew != false;
    }
}
