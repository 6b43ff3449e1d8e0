using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting;

/// <summary>The process outlives a term, so nothing that a service has started may be left running.</summary>
public sealed class ServiceCleanupTests : SimulatedHostTests
{
    private readonly Journal _journal = new();

    [Fact]
    public void A_shutdown_cancels_the_start_token_after_disposal_and_before_the_next_leader_starts() => Run(async () =>
    {
        await using var old = await CreateReplica("old").LeadAsync();
        await using var next = await CreateReplica("next").StartAsync();
        await _journal.UntilAsync("old starts");

        await old.Host.StopAsync();

        await _journal.UntilAsync("next starts");
        Assert.Equal(["old starts", "old stops", "old is disposed", "old is canceled", "next starts"], _journal.Lines);
        Assert.DoesNotContain(old.Log, line => line.Contains("failed", StringComparison.Ordinal));

        Replica CreateReplica(string id) =>
            new(id, Store, e => e.AddHostedService(_ => new TokenUser(id, _journal), Declarations.EndsItsWork));
    });

    [Theory]
    [InlineData("starting", false)]
    [InlineData("start", false)]
    [InlineData("started", false)]
    [InlineData("starting", true)]
    [InlineData("start", true)]
    public void A_service_whose_start_throws_is_stopped_before_it_starts_again(string call, bool isPartitioned) =>
        Run(async () =>
        {
            await using var replica = await StartAsync(new Faults([call]), isPartitioned);

            await _journal.UntilAsync("starting", times: 2);

            var sinceFailure = _journal.Lines.SkipWhile(line => line != call).Take(5);
            Assert.Equal([call, "stopping", "stop", "stopped", "starting"], sinceFailure);
        });

    [Fact]
    public void A_stop_that_throws_after_a_failed_start_does_not_hide_the_cause() => Run(async () =>
    {
        await using var replica = await StartAsync(new Faults(["start", "stop"]));

        await replica.UntilLoggedAsync("could not be stopped after an incomplete start");
        await _journal.UntilAsync("starting", times: 2);

        var state = await replica.StateAsync(nameof(Listener));
        Assert.Equal("start failed", state!.LastRuns[0].Error);
    });

    [Fact]
    public void A_start_that_a_shutdown_aborts_is_stopped_and_is_no_failure() => Run(async () =>
    {
        await using var replica = await StartAsync(new Faults(["stop"], Hangs: "start"));
        await _journal.UntilAsync("start");

        await replica.Host.StopAsync();

        Assert.Equal(["starting", "start", "stopping", "stop", "stopped"], _journal.Lines);
        Assert.DoesNotContain(replica.Log, line => line.Contains("'Listener' failed", StringComparison.Ordinal));
    });

    [Fact]
    public void A_stop_that_hangs_after_a_failed_start_does_not_prevent_the_restart() => Run(async () =>
    {
        await using var replica = await StartAsync(new Faults(["start"], IgnoresToken: "stop"));

        await _journal.UntilAsync("started");

        Assert.Equal(2, _journal.Count("start"));
    });

    private Task<Replica> StartAsync(Faults faults, bool isPartitioned = false)
    {
        return new Replica("one", Store, Add, UseDefaults).LeadAsync();

        static void UseDefaults(ElectionOptions options)
        {
            options.LeaseDuration = Replica.DefaultLeaseDuration;
            options.DrainLimit = new ElectionOptions().DrainLimit;
        }

        void Add(ElectionBuilder election)
        {
            election.Services.AddSingleton(_journal).AddSingleton(faults);
            if (isPartitioned)
                election.AddPartitionedService<Listener>(count: 1);
            else
                election.AddHostedService<Listener>(Declarations.EndsItsWork).Services.AddSingleton<Listener>();
        }
    }

    private sealed record Faults(HashSet<string> ThrowOnce, string? Hangs = null, string? IgnoresToken = null);

    private sealed class Listener(Journal journal, Faults faults) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => CallAsync("starting", cancellationToken);

        public Task StartAsync(CancellationToken cancellationToken) => CallAsync("start", cancellationToken);

        public Task StartedAsync(CancellationToken cancellationToken) => CallAsync("started", cancellationToken);

        public Task StoppingAsync(CancellationToken cancellationToken) => CallAsync("stopping", cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => CallAsync("stop", cancellationToken);

        public Task StoppedAsync(CancellationToken cancellationToken) => CallAsync("stopped", cancellationToken);

        private Task CallAsync(string call, CancellationToken token)
        {
            journal.Write(call);
            if (faults.ThrowOnce.Remove(call))
                throw new InvalidOperationException($"{call} failed");

            if (call == faults.IgnoresToken && journal.Count(call) == 1)
                return new TaskCompletionSource().Task;

            return call == faults.Hangs ? HangAsync(token) : Task.CompletedTask;
        }

        private static async Task HangAsync(CancellationToken token)
        {
            await Simulation.SimulatedWorld.CancelledAsync(token);
            token.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Forwards the token of its start to a source that it has disposed by then.</summary>
    private sealed class TokenUser(string node, Journal journal) : IHostedService, IDisposable
    {
        private readonly CancellationTokenSource _loop = new();

        public Task StartAsync(CancellationToken cancellationToken)
        {
            journal.Write($"{node} starts");
            cancellationToken.Register(() => journal.Write($"{node} is canceled"));
            cancellationToken.Register(_loop.Cancel);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            journal.Write($"{node} stops");
            return Task.CompletedTask;
        }

        public void Dispose()
        {
            journal.Write($"{node} is disposed");
            _loop.Dispose();
        }
    }
}
