using System.Diagnostics.Metrics;
using AspireElection.Telemetry;

namespace AspireElection.Tests.Diagnostics;

/// <summary>
/// Listens to the election metrics of this process, including those of other tests that run concurrently.
/// </summary>
internal static class Metrics
{
    /// <param name="onMeasurement">Receives the instrument name, the value and the tags of each measurement.</param>
    public static MeterListener Listen(Action<string, double, Dictionary<string, object?>> onMeasurement)
    {
        var meters = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == ElectionTelemetry.Name)
                    listener.EnableMeasurementEvents(instrument);
            },
        };
        meters.SetMeasurementEventCallback<long>((i, value, tags, _) =>
            onMeasurement(i.Name, value, new(tags.ToArray())));
        meters.SetMeasurementEventCallback<double>((i, value, tags, _) =>
            onMeasurement(i.Name, value, new(tags.ToArray())));
        meters.Start();
        return meters;
    }
}
