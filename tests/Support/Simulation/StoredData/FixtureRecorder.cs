using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.StoredData;

/// <summary>Lets the current build write a typical state to an empty store.</summary>
internal static class FixtureRecorder
{
    /// <summary>A time in the year 2223. A store that ignored it would grant a lower token: its own time.</summary>
    private const long TokenAheadOfClock = 8_000_000_000_000_000;

    /// <summary>The leader must have started by the time of the cron jobs.</summary>
    private static readonly TimeSpan StartupAllowance = TimeSpan.FromSeconds(6);

    /// <summary>So long ago that a yearly job has missed more occurrences than its state shows.</summary>
    public static DateTimeOffset DowntimeStart { get; } = new(2001, 6, 1, 0, 0, 0, TimeSpan.Zero);

    public static async Task<FixtureHeader> WriteAsync(FixtureStore store, string[] partNames)
    {
        await RaiseTokenAsync(store);
        var parts = Array.ConvertAll(partNames, FixtureParts.Create);
        await RecordBeforeDowntimeAsync(store, Array.FindAll(parts, part => part.FollowsDowntime));
        var cronTime = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()) + StartupAllowance;
        long token;
        await using (var leader = new FixtureNode(FixtureNode.Earlier, store, cronTime))
        {
            await leader.StartAsync(parts);
            await leader.UntilAsync("the node leads", () => leader.Election.IsLeader);
            token = leader.Term.Token;
            foreach (var part in parts)
                await part.RecordAsync(leader);
        }

        await using (var standby = new FixtureNode(FixtureNode.Earlier, store, cronTime) { IsStandby = true })
        {
            await standby.StartAsync(parts);
            await standby.WithoutLeaderAsync(async () =>
            {
                foreach (var part in parts)
                    await part.RecordPendingAsync(standby);
            });
        }

        return new(DateTimeOffset.UtcNow, cronTime, token, partNames);
    }

    private static async Task RecordBeforeDowntimeAsync(FixtureStore store, FixturePart[] parts)
    {
        await using var leader = new FixtureNode(FixtureNode.Earlier, store, DowntimeStart);
        leader.Builder.Services.AddSingleton(ElectionRuntime.Default with { Clock = new ShiftedClock(DowntimeStart) });
        await leader.StartAsync(parts);
        foreach (var part in parts)
            await part.RecordBeforeDowntimeAsync(leader);
    }

    /// <summary>Acquires and releases the lease as a candidate that has seen a term far ahead of the clock.</summary>
    private static async Task RaiseTokenAsync(FixtureStore store)
    {
        await using var node = new FixtureNode(FixtureNode.Earlier, store, default);
        await node.StartAsync([]);
        await node.UntilAsync("the node leads", () => node.Election.IsLeader);
        await node.Election.StopAsync();
        var candidacy = new Candidacy(FixtureNode.ElectionName, node.Election.Id, node.Election.LeaseDuration);
        candidacy.SawToken(TokenAheadOfClock);
        var grant = await node.Election.Store.AcquireAsync(candidacy, CancellationToken.None);
        await node.Election.Store.ReleaseAsync(grant.Term, CancellationToken.None);
    }
}
