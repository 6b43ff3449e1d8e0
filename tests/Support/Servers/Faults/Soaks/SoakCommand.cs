using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Tests.Faults.Soaks;

/// <summary>The command line of the soak test.</summary>
internal static class SoakCommand
{
    private const string Usage = """
        ./test soak [DURATION] [--store redis|postgres|etcd|kubernetes|file|quorum] [--seed N] [--report FILE]
          DURATION        total time, such as 90s or 10m (default: 60s), divided equally among the stores
          --store STORE   test only this store; kubernetes needs kube-apiserver, or micromamba to fetch it
          --seed N        repeat the fault sequence of the run with this seed
          --report FILE   path of the report (default: artifacts/soak.md)
        """;

    public static async Task<int> RunAsync(string[] arguments)
    {
        string? store = null;
        var seed = Environment.TickCount;
        var report = Path.Combine("artifacts", "soak.md");
        TimeSpan? duration = null;
        for (var i = 0; i < arguments.Length; i++)
        {
            var value = i + 1 < arguments.Length ? arguments[i + 1] : string.Empty;
            switch (arguments[i])
            {
                case "--store" when Soak.AvailableStores.Contains(value):
                    store = arguments[++i];
                    break;
                case "--seed" when int.TryParse(value, CultureInfo.InvariantCulture, out seed):
                    i++;
                    break;
                case "--report" when value.Length > 0:
                    report = arguments[++i];
                    break;
                case var text when duration is null && DurationText.Parse(text) is { } given && given > TimeSpan.Zero:
                    duration = given;
                    break;
                case "--help" or "-h":
                    Console.WriteLine(Usage);
                    return 0;
                default:
                    await Console.Error.WriteLineAsync(
                        $"The argument '{arguments[i]}' is unknown or has an invalid value. See ./test soak --help.");
                    return 2;
            }
        }

        var soak = new Soak(
            store is null ? Soak.AvailableStores : [store],
            duration ?? TimeSpan.FromMinutes(1),
            seed,
            Console.WriteLine);
        await soak.RunAsync();
        var written = SoakReport.Create(soak);
        Console.WriteLine();
        Console.WriteLine(written);
        await WriteAsync(report, written);
        Console.WriteLine($"The report is in {report}.");
        return soak.Violations.Count + soak.Overdue.Count == 0 ? 0 : 1;
    }

    public static async Task WriteAsync(string file, string report)
    {
        if (Path.GetDirectoryName(file) is { Length: > 0 } folder)
            Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(file, report + "\n");
    }
}
