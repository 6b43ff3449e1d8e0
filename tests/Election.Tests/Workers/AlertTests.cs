using AspireElection.Tests.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Workers;

/// <summary>That operators are told of an election that nobody led.</summary>
public sealed class AlertTests
{
    [Fact]
    public async Task A_gap_longer_than_a_lease_is_told_once_by_the_leader_that_ended_it()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows requires a privilege to create a symbolic link, and cannot move a directory that is in use.");
        using var folder = new LockFolder();
        var election = $"alert-{Guid.NewGuid():N}";
        var counted = 0L;
        using var meters = Metrics.Listen((name, value, tags) =>
        {
            if (name == "election.alerts" && tags["election.name"] is string named && named == election)
                Interlocked.Add(ref counted, (long)value);
        });
        using var log = new KeptLog(LogLevel.Warning);
        // Nodes make a folder that is missing, but none behind a link.
        var (locks, disk) = (Path.Combine(folder.Path, "locks"), Path.Combine(folder.Path, "disk"));
        Directory.CreateDirectory(disk);
        File.CreateSymbolicLink(locks, disk);
        await using var worker = await WorkerInProcess.StartAsync(
            $"--lock-dir \"{locks}\" --lock-name {election} --node-id n1 --lease-duration 2s");
        worker.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        await worker.LeadsAsync();
        await UntilRunsAsync(0);
        // A slow start may have been a gap, too.
        var countedBefore = Interlocked.Read(ref counted);
        log.Lines.Clear();

        // The store is gone for longer than a lease, and with it the leader.
        var candidate = worker.Services.GetRequiredKeyedService<Candidate>(election);
        Directory.Move(disk, $"{disk}.away");
        await Wait.UntilAsync(() => candidate.StoreOutage > candidate.LeaseDuration * 3, "the store is away for three leases");
        Directory.Move($"{disk}.away", disk);
        await worker.LeadsAsync();
        await Wait.UntilAsync(() => Alerts().Any(), "the alert");
        // The job goes on, and says no more of the same gap.
        await UntilRunsAsync(await RunsAsync() + 1);

        var line = Assert.Single(Alerts());
        Assert.Matches($@"^Election '{election}' was without a leader for [0-9]+\.[0-9] s before term [0-9]+$", line);
        Assert.Equal(countedBefore + 1, Interlocked.Read(ref counted));

        IEnumerable<string> Alerts() => log.Lines.Where(l => l.Contains("was without a leader", StringComparison.Ordinal));

        async Task<long> RunsAsync() => (await worker.GetAsync("/jobs")).Status == 200
            ? (await worker.JobAsync("alerts")).GetProperty("runs").GetInt64()
            : 0;

        Task UntilRunsAsync(long more) => Wait.UntilAsync(async () => await RunsAsync() > more, $"more than {more} runs");
    }
}
