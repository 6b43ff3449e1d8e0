using AspireElection.Stores.Sql;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Sql;

/// <summary>
/// A server that responds within a statement's timeout, but not twice. A node that needed more than one round trip for
/// a statement could never lead again until the server had recovered.
/// </summary>
[Collection<SqlOnMariaDb>]
public sealed class SlowServerTests(MariaDbDatabase database) : SqlTestBase(database)
{
    private const int PoolSize = 8;

    private static readonly TimeSpan RoundTrip = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StatementTimeout = RoundTrip * 1.9;
    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(1)]
    [InlineData(StatementRunner.MaxConcurrency)]
    public async Task Statements_succeed_once_their_connections_are_open_and_the_spares_return_to_the_pool(int count)
    {
        var proxy = DisposeAfterTest(new TcpProxy(((ServerDatabase)Database).Server.Port));
        var pool = $"{Database.PoolSettings(Table, PoolSize)};Port={proxy.Port};Connection Timeout=30";
        var adapter = OpenAdapter(pool);
        proxy.ToNode.Delay = RoundTrip;

        await Wait.UntilAsync(
            () => AllSucceedAsync(adapter, count), $"{count} concurrent statements succeed", within: RecoveryLimit);

        proxy.Heal();
        for (var held = 0; held < PoolSize - 1; held++)
            await DisposeAfterTest(Database.CreateConnection(pool)).OpenAsync();
    }

    private static async Task<bool> AllSucceedAsync(SqlRecordStore adapter, int count)
    {
        using var timeout = new CancellationTokenSource(StatementTimeout);
        try
        {
            await Task.WhenAll(Enumerable.Range(0, count).Select(_ => adapter.GetTimeAsync(timeout.Token).AsTask()));
            return true;
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }
}
