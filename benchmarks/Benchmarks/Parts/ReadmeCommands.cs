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
        Add(FirstStartTable.SecondStart, await clone.TimeDemoAsync());
        Add(FirstStartTable.Tests, await clone.TimeTestsAsync());

        void Add(string figure, TimeSpan time) => run.Add(new Figure(figure, "ms", [time.TotalMilliseconds]));
    }
}
