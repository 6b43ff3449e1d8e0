using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Histories;

/// <summary>Runs ranges of seeds, and fails the current test with a command that replays a violation.</summary>
internal static class HistoryRuns
{
    public const int DefaultCount = 36;

    /// <summary>Replays a number of seeds on the default mix of stores, and further ones on a record store.</summary>
    public static void AssertReplays(int mixed, int records)
    {
        var onThisThread = Hashes();
        ulong[]? onOtherThread = null;
        var thread = new Thread(() => onOtherThread = Hashes());
        thread.Start();
        thread.Join();
        Assert.Equal(onThisThread, onOtherThread);

        ulong[] Hashes() => [.. Enumerable.Range(1, mixed + records).Select(i =>
        {
            var seed = (ulong)i;
            var kind = i <= mixed ? Exploration.KindOf(seed) : StoreKind.Records;
            var history = new History(PlanGenerator.Generate(seed, kind, WorldMutant.None));
            Assert.Null(history.Run());
            return history.Log.Hash;
        })];
    }

    public static void Explore(ITestOutputHelper output, ulong count, StoreKind? onlyStore = null, ulong skip = 0)
    {
        // With the default number of histories, leave one CPU core to the tests that run concurrently and hold real
        // leases.
        var threads = count > DefaultCount ? 2 : 1;
        var storeKind = onlyStore ?? (Environment.GetEnvironmentVariable("ONLY_STORE") is { Length: > 0 } store
            ? Enum.Parse<StoreKind>(store)
            : null);
        var result = Exploration.Explore(
            SeedVariables.Read("FIRST_SEED", 1) + skip, (int)count, TimeSpan.FromMinutes(60), threads, storeKind);
        output.WriteLine(result.ToString());
        if (result.Failures is not [var failure, ..])
        {
            Assert.Equal((int)count, result.Histories);
            return;
        }

        var seed = failure.Plan.Seed;
        var variables = $"HISTORIES=1 FIRST_SEED={seed} ONLY_STORE={failure.Plan.Kind}";
        var others = result.Failures.Skip(1)
            .Select(f => $"also seed {f.Plan.Seed} ({f.Plan.Kind}): {f.Checker}: {f.Message}");
        Assert.Fail(
            $"""
            seed {seed} violates {failure.Checker}; to replay it:
            {variables} dotnet test tests/Election.Tests --filter Random_histories_satisfy
            {string.Join(Environment.NewLine, others)}
            {Shrinker.Shrink(failure).Text()}
            """);
    }
}
