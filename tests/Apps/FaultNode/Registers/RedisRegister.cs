using AspireElection.Fencing;
using StackExchange.Redis;

namespace AspireElection.FaultNodes.Registers;

/// <summary>
/// A fenced test resource in a Redis key. It uses a dedicated connection, so a node that is partitioned from its store
/// can still attempt to write.
/// </summary>
internal sealed class RedisRegister(string connectionString) : IRegister
{
    // With abortConnect=false, the client keeps reconnecting while the server is unavailable.
    private readonly Lazy<Task<ConnectionMultiplexer>> _client =
        new(() => ConnectionMultiplexer.ConnectAsync(connectionString + ",abortConnect=false,connectTimeout=1000"));

    public static string KeyOf(string election) => $"election:{{{election}}}:register";

    public async Task WriteAsync(Term term, CancellationToken cancellationToken)
    {
        var client = await _client.Value.WaitAsync(cancellationToken);
        await RedisFence.SetAsync(
            client.GetDatabase(), term, KeyOf(term.Election), term.Token, null, cancellationToken);
    }
}
