using System.Globalization;

namespace AspireElection.Benchmarks.Parts;

/// <summary>All that can be measured.</summary>
internal static class Catalogue
{
    /// <summary>What takes milliseconds comes before the API server of Kubernetes is started, which is never at rest.</summary>
    public static IReadOnlyList<IPart> All { get; } =
    [
        new AskingCosts(),
        new IdleWorkers(),
        new KilledLeaders(),
        new KilledLeaderOfMany(),
        new HandOvers(),
        new SilentLeaders(),
        new IdleFollowers(),
        new ManyElections(),
    ];

    /// <summary>Names the parts, and how long each takes.</summary>
    public static int Print(Options options)
    {
        var run = new Run(options.Quick, options.Rounds, new Servers());
        foreach (var part in All)
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{part.Name,-22} {(part.IsQuick ? "quick" : string.Empty),-6} about {part.Estimate(run).TotalSeconds:0} s"));
        return 0;
    }
}
