namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>Applies every sequence of events up to a depth, breadth first, and merges equal states.</summary>
internal sealed class Search(Scenario scenario)
{
    /// <summary>The sequences after which the search begins.</summary>
    private static readonly JobEvent[][] Starts = [[], [JobEvent.NextOccurrence]];

    /// <summary>Each of these counts as a single first event, so that the search reaches the second night.</summary>
    private static readonly JobEvent[][] Openings =
    [
        [JobEvent.FillOrFreeSlots, JobEvent.NextOccurrence, JobEvent.PauseOrResume],
        [JobEvent.NextOccurrence, JobEvent.Failure, JobEvent.NextOccurrence, JobEvent.Success, JobEvent.RetryPrevious],
        [
            JobEvent.NextOccurrence, JobEvent.Failure, JobEvent.Handover, JobEvent.NextOccurrence,
            JobEvent.PauseOrResume, JobEvent.Lead, JobEvent.RetryPrevious,
        ],
        [JobEvent.Cancel, JobEvent.Handover, JobEvent.LeadWithOtherSchedule],
        [JobEvent.Success, JobEvent.Handover, JobEvent.FillOrFreeSlots, JobEvent.LeadWithOtherSchedule],
        [JobEvent.Request, JobEvent.Crash, JobEvent.Lead, JobEvent.Crash, JobEvent.Lead, JobEvent.Crash],
    ];

    private static readonly JobEvent[] Events = Enum.GetValues<JobEvent>();

    private readonly HashSet<JobWorld> _seen = [];
    private readonly Dictionary<string, string> _violations = [];

    public int States => _seen.Count;

    /// <summary>The first sequence that was found for each kind of violation, which is a shortest one.</summary>
    public IEnumerable<string> Violations => _violations.Values;

    public void Run(int depth)
    {
        List<Path> level = [.. Expand(Begin(Starts), includesCrashes: true), .. Begin(Openings)];
        // A crash during a save is a further event, which the last level has no room for.
        for (var remaining = depth - 1; remaining > 0; remaining--)
            level = Expand(level, includesCrashes: remaining > 1);
    }

    /// <summary>Follows one random sequence, which is much longer than those that can be enumerated.</summary>
    public void Walk(Random random, int steps)
    {
        var path = new Path(JobWorld.Create(scenario), null, "start");
        for (var step = 0; step < steps && _violations.Count == 0; step++)
        {
            var successors = Follow(path, Events[random.Next(Events.Length)], includesCrashes: random.Next(8) == 0);
            if (successors.Count == 0)
                continue;

            path = successors[random.Next(successors.Count)];
            Settles(path);
        }
    }

    private List<Path> Begin(JobEvent[][] sequences)
    {
        List<Path> paths = [];
        foreach (var sequence in sequences)
        {
            Path? path = new(JobWorld.Create(scenario), null, "start");
            foreach (var happening in sequence)
                path = path is null ? null : Follow(path, happening, includesCrashes: false).FirstOrDefault();
            if (path is not null && _seen.Add(path.World))
                paths.Add(path);
        }

        return paths;
    }

    private List<Path> Expand(List<Path> level, bool includesCrashes)
    {
        var successors = level.SelectMany(path => Events.SelectMany(each => Follow(path, each, includesCrashes)));
        return [.. successors.Where(path => _seen.Add(path.World) && Settles(path))];
    }

    private List<Path> Follow(Path path, JobEvent happening, bool includesCrashes)
    {
        List<JobWorld> crashes = [];
        try
        {
            if (path.World.Apply(happening, includesCrashes ? crashes : null) is not { } next)
                return [];

            var incomplete = crashes.Select((world, index) => new Path(world, path, $"{happening} (crash {index})"));
            return [new(next, path, $"{happening}"), .. incomplete];
        }
        catch (RuleViolationException violation)
        {
            _violations.TryAdd(violation.Kind, $"{path}, {happening}: {violation.Message}");
            return [];
        }
    }

    private bool Settles(Path path)
    {
        try
        {
            path.World.Settle();
            return true;
        }
        catch (RuleViolationException violation)
        {
            _violations.TryAdd(violation.Kind, $"{path}, and then only successes: {violation.Message}");
            return false;
        }
    }

    private sealed record Path(JobWorld World, Path? Previous, string Step)
    {
        public override string ToString() => Previous is null ? Step : $"{Previous}, {Step}";
    }
}
