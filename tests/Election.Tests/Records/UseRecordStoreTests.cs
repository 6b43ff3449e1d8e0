using AspireElection.Hosting;
using AspireElection.Stores.Records;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Records;

public sealed class UseRecordStoreTests
{
    [Fact]
    public async Task A_host_elects_on_the_adapter_and_disposes_it()
    {
        var adapter = new DisposableAdapter();
        using (var host = Build(adapter, options => options.Kind = "custom"))
        {
            await host.StartAsync(TestContext.Current.CancellationToken);
            var candidate = host.Services.GetRequiredService<Elections>().Candidates[0];
            await Wait.UntilAsync(() => candidate.IsLeader, "the node leads");
            Assert.Equal("custom", candidate.Store.Kind);
            Assert.NotNull(adapter.Records[RecordWorld.LeaseKey]);
            await host.StopAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal(1, adapter.Disposals);
    }

    [Theory]
    [InlineData("records", 9, "PollPeriod is 9 ms; allowed: 10 ms to 1 minute")]
    [InlineData("records", 60_001, "PollPeriod is 60001 ms; allowed: 10 ms to 1 minute")]
    [InlineData("My store", 250, "Kind is 'My store'; allowed: 1 to 32 lowercase letters")]
    [InlineData("", 250, "Kind is ''; allowed: 1 to 32 lowercase letters")]
    [InlineData(null, 250, "Kind is ''; allowed: 1 to 32 lowercase letters")]
    public async Task An_invalid_option_fails_the_start_with_its_name_and_range(string? kind, int poll, string problem)
    {
        var options = new RecordStoreOptions { Kind = kind!, PollPeriod = TimeSpan.FromMilliseconds(poll) };
        using var host = Build(new MemoryRecordStore(), o => (o.Kind, o.PollPeriod) = (kind!, options.PollPeriod));
        var error = await Assert.ThrowsAsync<OptionsValidationException>(
            () => host.StartAsync(TestContext.Current.CancellationToken));
        Assert.Equal([$"Election 'shop': RecordStoreOptions.{problem}"], error.Failures);
        Assert.StartsWith(
            problem,
            Assert.Throws<ArgumentException>(() => new RecordElectionStore(new MemoryRecordStore(), options)).Message);
    }

    [Fact]
    public void A_missing_adapter_is_refused()
    {
        var election = Host.CreateEmptyApplicationBuilder(null).AddElection(RecordWorld.Election);
        Assert.Throws<ArgumentNullException>("records", () => election.UseRecordStore(null!));
        Assert.Throws<ArgumentNullException>("records", () => new RecordElectionStore(null!));
    }

    private static IHost Build(IRecordStore adapter, Action<RecordStoreOptions> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection(RecordWorld.Election, options => options.WarmUp = false)
            .UseRecordStore(_ => adapter, configure);
        return builder.Build();
    }

    private sealed class DisposableAdapter : IRecordStore, IDisposable
    {
        public MemoryRecordStore Records { get; } = new();

        public int Disposals { get; private set; }

        public ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken) =>
            Records.ReadAsync(key, cancellationToken);

        public ValueTask<string?> WriteAsync(
            string key, string value, string? expectedVersion, CancellationToken cancellationToken) =>
            Records.WriteAsync(key, value, expectedVersion, cancellationToken);

        public void Dispose() => Disposals++;
    }
}
