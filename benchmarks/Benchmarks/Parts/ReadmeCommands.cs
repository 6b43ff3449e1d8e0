using AspireElection.Benchmarks.FirstStart;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Times the README's two commands in a fresh clone, in the order in which a newcomer runs them.</summary>
internal sealed class ReadmeCommands : IPart
{
    public string Name => "first-start";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(480);

    public async Task MeasureAsync(Run run)
    {
        var clone = new FreshClone(run.Servers.NewFolder(), run.Stop);
        await clone.CreateAsync();
        Add(FirstStartTable.FirstStart, await clone.TimeDemoAsync());
        Add(FirstStartTable.SecondStart, await clone.TimeDemoAsync(), peer: FirstStartTable.EmptyApplication);
        // The first start of the peer is not comparable, because the demo has already downloaded its packages.
        await clone.TimeEmptyApplicationAsync();
        Add(FirstStartTable.EmptyApplication, await clone.TimeEmptyApplicationAsync());
        Add(FirstStartTable.Tests, await clone.TimeTestsAsync());

        void Add(string figure, TimeSpan time, string? peer = null) =>
            run.Add(new Figure(figure, "ms", [time.TotalMilliseconds]) { Peer = peer });
    }
}
