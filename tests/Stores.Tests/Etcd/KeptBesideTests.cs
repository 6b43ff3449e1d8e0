using AspireElection.Stores.Etcd;
using Etcdserverpb;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>
/// Tests when a keep-alive that runs concurrently with a transaction, rather than after it, is valid.
/// </summary>
public sealed class KeptBesideTests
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
    public Task A_concurrent_keep_alive_is_valid_only_from_the_same_member_in_a_current_raft_term(ulong member, ulong term, long time, bool elsewhere, bool counts)
    {
        Assert.Equal(counts, EtcdLease.WasKeptBeside(Kept(member, term, time, elsewhere), Done(new() { MemberId = ulong.MaxValue, RaftTerm = 5 })));
        return Task.CompletedTask;
    }

    [Fact]
    public void A_keep_alive_is_not_valid_if_the_response_headers_have_no_raft_term() =>
        Assert.False(EtcdLease.WasKeptBeside(Kept(0, 0, 2, elsewhere: false), Done(new())));

    private Answer<LeaseKeepAliveResponse> Kept(ulong member, ulong term, long time, bool elsewhere) =>
        new(new() { Header = new() { MemberId = member, RaftTerm = term }, ID = 1, TTL = time }, 0, elsewhere ? _other : _connection);

    private Answer<TxnResponse> Done(ResponseHeader head) => new(new() { Header = head }, 0, _connection);
}
