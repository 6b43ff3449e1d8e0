using System.Diagnostics.Metrics;
using AspireElection.Timing;

namespace AspireElection.Telemetry;

/// <summary>
/// Ends each series of a gauge with zeros. A backend keeps the last value of a pushed series for minutes, and so does
/// the OpenTelemetry SDK before 1.15.1, forever.
/// </summary>
internal static class ResettingGauge
{
    /// <summary>Long enough for every reader of the meter to collect a zero.</summary>
    private static readonly TimeSpan ZeroTime = TimeSpan.FromMinutes(5);

    public static void CreateResettingGauge<T>(
        this Meter meter, string name, Func<IEnumerable<Measurement<T>>> observe, string? unit, string description)
        where T : struct
    {
        Dictionary<string, (Measurement<T> Last, long? EndedAt)> known = [];
        meter.CreateObservableGauge(name, ObserveWithZeros, unit, description);

        IEnumerable<Measurement<T>> ObserveWithZeros()
        {
            var (clock, measurements) = (BootClock.Instance, observe().ToList());
            var current = measurements.ToLookup(measurement => string.Concat(measurement.Tags.ToArray()));
            lock (known)
            {
                foreach (var (series, (last, endedAt)) in known.Where(entry => !current.Contains(entry.Key)).ToList())
                {
                    measurements.Add(new(default, last.Tags));
                    if (endedAt is null)
                        known[series] = (last, clock.GetTimestamp());
                    else if (clock.GetElapsedTime(endedAt.Value) > ZeroTime)
                        known.Remove(series);
                }

                foreach (var series in current)
                    known[series.Key] = (series.First(), null);
            }

            return measurements;
        }
    }
}
