using AspireElection.Stores.Etcd;
using Etcdserverpb;

namespace AspireElection.Tests.Etcd;

/// <summary>
/// Tests when a keep-alive that runs concurrently with a transaction, rather than after it, is valid.
/// </summary>
public sealed class ConcurrentKeepAliveTests
{
    private static readonly EtcdOptions s_options = EtcdOptions.Parse("http://127.0.0.1:1");

    private readonly EtcdChannel _connection = new(s_options, 0, new(s_options));
    private readonly EtcdChannel _other = new(s_options, 0, new(s_options));

    [Theory]
    [InlineData(ulong.MaxValue, 5UL, 2L, false, true)]
    [InlineData(ulong.MaxValue, 6UL, 2L, false, true)]
    // A stalled former etcd leader may respond locally, without the other members' knowledge.
    [InlineData(ulong.MaxValue, 4UL, 2L, false, false)]
    [InlineData(1UL, 5UL, 2L, false, false)]
    [InlineData(ulong.MaxValue, 5UL, 2L, true, false)]
    [InlineData(ulong.MaxValue, 5UL, 0L, false, false)]
    public Task A_keep_alive_sent_with_a_transaction_is_valid_only_from_its_member_in_a_current_raft_term(
        ulong member, ulong term, long ttl, bool onOtherConnection, bool isValid)
    {
        Assert.Equal(
            isValid,
            EtcdLease.IsConcurrentKeepAliveValid(
                KeepAliveResponse(member, term, ttl, onOtherConnection),
                TransactionResponse(new() { MemberId = ulong.MaxValue, RaftTerm = 5 })));
        return Task.CompletedTask;
    }

    [Fact]
    public void A_keep_alive_is_not_valid_if_the_response_headers_have_no_raft_term() =>
        Assert.False(
            EtcdLease.IsConcurrentKeepAliveValid(
                KeepAliveResponse(0, 0, 2, onOtherConnection: false), TransactionResponse(new())));

    private EtcdResponse<LeaseKeepAliveResponse> KeepAliveResponse(
        ulong member, ulong term, long ttl, bool onOtherConnection) =>
        new(
            new() { Header = new() { MemberId = member, RaftTerm = term }, ID = 1, TTL = ttl },
            0,
            onOtherConnection ? _other : _connection);

    private EtcdResponse<TxnResponse> TransactionResponse(ResponseHeader header) =>
        new(new() { Header = header }, 0, _connection);
}
