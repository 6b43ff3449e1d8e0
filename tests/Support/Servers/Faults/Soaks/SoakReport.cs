using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults.Soaks;

/// <summary>Formats the results of a soak test as Markdown.</summary>
internal static class SoakReport
{
    public static string Create(Soak soak)
    {
        var text = new StringBuilder();
        Line(text, $"# Soak test of {DateTime.UtcNow:yyyy-MM-dd HH:mm} UTC");
        Line(text, $"");
        var (stores, lease) = (string.Join(", ", soak.Stores), StoreCluster.TimedLease.TotalSeconds);
        Line(text, $"{soak.Duration.TotalSeconds:0} s on {stores}, lease duration {lease:0.#} s, four workers,");
        Line(text, $"seed {soak.Seed}; {RuntimeInformation.OSDescription}, {Environment.ProcessorCount} cores.");
        Line(text, $"");
        Line(text, $"- leader changes: {soak.LeaderChanges}");
        Line(text, $"- faults: {soak.Injections}");
        Line(text, $"- status samples checked: {soak.Samples}");
        Line(
            text,
            $"- scheduling delay caused by other load on the machine: {100 * SchedulingDelay.Share:0} % of the time");
        Line(text, $"- violations: {soak.Violations.Count}");
        foreach (var violation in soak.Violations)
            Line(text, $"  - {violation}");
        Line(text, $"- missed time bounds: {soak.Overdue.Count}");
        foreach (var late in soak.Overdue)
            Line(text, $"  - {late}");
        Line(text, $"");
        Line(
            text,
            $"| store | fault | count | no leader, median ms | worst ms | recovery, median ms | worst ms | bound ms |");
        Line(text, $"|---|---|---:|---:|---:|---:|---:|---:|");
        foreach (var f in soak.Statistics.OrderBy(f => f.Store).ThenByDescending(f => f.Injections))
        {
            var bound = f.Fault.BoundOn(f.Store, StoreCluster.TimedLease).TotalMilliseconds;
            var times = $"{Median(f.Gaps)} | {Worst(f.Gaps)} | {Median(f.Recoveries)} | {Worst(f.Recoveries)}";
            Line(text, $"| {f.Store} | {f.Fault.Name} | {f.Injections} | {times} | {bound:0} |");
        }

        Line(text, $"");
        Line(text, $"Resource usage of the surviving processes, from their first measurement to the end:");
        foreach (var line in soak.Growth)
            Line(text, $"- {line}");
        return text.ToString().TrimEnd();
    }

    private static string Median(List<double> values) =>
        values.Count == 0 ? "–" : Text(values.Order().ElementAt(values.Count / 2));

    private static string Worst(List<double> values) => values.Count == 0 ? "–" : Text(values.Max());

    private static string Text(double value) => value.ToString("0", CultureInfo.InvariantCulture);

    private static void Line(StringBuilder text, FormattableString line) =>
        text.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');
}
