using System.Diagnostics;
using AspireElection.Conformance;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Work that awaits the ledger must end with its term, even if the store does not respond.</summary>
[Suite(TestSuite.Faults)]
public sealed class CanceledLedgerCallTests : StoreTestBase
{
    private static readonly TimeSpan CancelAfter = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan ReturnWithin = TimeSpan.FromSeconds(1.5);

    [Theory]
    [AlsoTimed]
    [InlineData("postgres")]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("kubernetes")]
    [InlineData("mariadb")]
    [InlineData("pgbouncer")]
    [InlineData("azurite")]
    public async Task Calls_to_a_frozen_server_end_when_canceled_and_do_not_overwrite_a_later_write(string kind)
    {
        await using var testbed = Testbed.Create(kind);
        await testbed.StartAsync();
        await using var store = await testbed.OpenStoreAsync();
        var term = (await AcquireWhenAvailable(store, () => CreateCandidacy("node-1"))).Term;
        Func<CancellationToken, Task>[] calls =
        [
            token => store.ReadAsync(Election, "key", token).AsTask(),
            token => store.ReadLogAsync(Election, "log", token).AsTask(),
            token => store.WriteAsync(term, "key", "canceled", token).AsTask(),
            token => store.AppendAsync(term, "log", "entry", 9, token).AsTask(),
        ];
        await store.WriteAsync(term, "key", "first", default);

        foreach (var call in calls)
        {
            testbed.Server!.Freeze();
            try
            {
                await AssertEndsWhenCanceledAsync(call);
            }
            finally
            {
                testbed.Server.Continue();
            }

            await store.WriteAsync(term, "key", "later", default);
            Assert.Equal("later", (await store.ReadAsync(Election, "key", default))["key"]);
        }
    }

    [Fact]
    [AlsoTimed]
    public async Task Writes_to_a_stalled_disk_end_when_canceled()
    {
        await using var testbed = new FileTestbed();
        await testbed.StartAsync();
        await using var store = await testbed.OpenStoreAsync();
        var term = new Term(Election, new("node-1", "1"), 1);
        await store.WriteAsync(term, "key", "first", default);
        // Opening a named pipe blocks until its other end is opened.
        var document = Directory.GetFiles(testbed.Folder, "*.ledger", SearchOption.AllDirectories).Single();
        File.Delete(document);
        using var mkfifo = Process.Start("mkfifo", [document]);
        await mkfifo.WaitForExitAsync();

        try
        {
            await AssertEndsWhenCanceledAsync(token => store.WriteAsync(term, "key", "canceled", token).AsTask());
            await AssertEndsWhenCanceledAsync(token => store.AppendAsync(term, "log", "entry", 9, token).AsTask());
        }
        finally
        {
            using var otherEnd = File.OpenHandle(document, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            File.Delete(document);
        }

        await store.WriteAsync(term, "key", "later", default);
        Assert.Equal("later", (await store.ReadAsync(Election, "key", default))["key"]);
    }

    private static async Task AssertEndsWhenCanceledAsync(Func<CancellationToken, Task> call)
    {
        using var cancellation = new CancellationTokenSource(CancelAfter);
        var limit = TimingBounds.Limit(CancelAfter + ReturnWithin);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call(cancellation.Token).WaitAsync(limit));
    }
}
