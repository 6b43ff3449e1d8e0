using AspireElection.Stores.Quorum;
using AspireElection.Stores.Quorum.Transport;

namespace AspireElection.Tests.Quorum;

/// <summary>A peer accepts a connection only with the correct cluster key, peer list and receiver id.</summary>
public sealed class ConnectionTests
{
    private static readonly ClusterKey Key = new("the key of one cluster");
    private static readonly PeerList A = List("a");
    private static readonly PeerList B = List("b");

    [Fact]
    public void A_handshake_with_a_different_cluster_key_is_refused_by_both_peers()
    {
        var (claim, message, nonce) = Dial(A, "b", new ClusterKey("the key of another one"));
        var (verified, refusal) = Handshake.VerifyClaim(message, nonce, Key, B);
        Assert.Equal((null, ConnectionRefusal.Key), (verified, refusal));
        // A peer that accepts connections with a different cluster key cannot produce a valid handshake acceptance
        // either.
        Assert.Equal(
            ConnectionRefusal.Key,
            Handshake.ReadVerdict(
                Handshake.Verdict(ConnectionRefusal.None, claim, nonce, Key),
                claim,
                nonce,
                new ClusterKey("the key of another one")));
    }

    [Fact]
    public void A_handshake_with_a_different_list_of_peers_or_initial_leaders_is_refused()
    {
        foreach (var other in (PeerList[])[List("a", "a,b"), List("a", "a,b,c,d"), List("a", "a,b,c", "a")])
        {
            var (_, message, nonce) = Dial(other, "b", Key);
            Assert.Equal(ConnectionRefusal.List, Handshake.VerifyClaim(message, nonce, Key, B).Refusal);
        }
    }

    [Theory]
    [InlineData("c")]
    [InlineData("B")]
    [InlineData("")]
    public void A_connection_intended_for_another_peer_is_refused(string receiver)
    {
        var (_, message, nonce) = Dial(A, receiver, Key);
        Assert.Equal(ConnectionRefusal.Receiver, Handshake.VerifyClaim(message, nonce, Key, B).Refusal);
    }

    [Fact]
    public void A_connection_from_the_peer_itself_or_from_an_unlisted_peer_is_refused()
    {
        Assert.Equal(ConnectionRefusal.Receiver, Verify(B, "b", B));
        Assert.Equal(ConnectionRefusal.List, Verify(List("x", "x,a,b,c"), "b", B));
    }

    [Fact]
    public void A_handshake_message_replayed_against_another_nonce_is_refused()
    {
        var (_, message, _) = Dial(A, "b", Key);
        Assert.Equal(ConnectionRefusal.Key, Handshake.VerifyClaim(message, Handshake.CreateNonce(), Key, B).Refusal);
    }

    [Fact]
    public void A_handshake_message_with_any_modified_byte_is_refused()
    {
        var (_, message, nonce) = Dial(A, "b", Key);
        for (var i = 0; i < message.Length; i++)
        {
            var changed = (byte[])message.Clone();
            changed[i] ^= 1;
            Assert.Equal(ConnectionRefusal.Key, Handshake.VerifyClaim(changed, nonce, Key, B).Refusal);
        }
    }

    [Fact]
    public void A_modified_replayed_skipped_or_reflected_frame_fails_verification()
    {
        var (claim, _, nonce) = Dial(A, "b", Key);
        var (fromDialer, fromAcceptor) = Handshake.ConnectionKeys(claim, nonce, Key);
        var sending = new FrameSeal(fromDialer);
        byte[][] frames = [sending.Seal([1]), sending.Seal([2]), sending.Seal([3])];

        Assert.Equal([1, 2], OpenAll(fromDialer, frames[0], frames[1]));
        Assert.Equal([1], OpenAll(fromDialer, frames[0], frames[0]));
        Assert.Equal([1], OpenAll(fromDialer, frames[0], frames[2]));
        Assert.Empty(OpenAll(fromAcceptor, frames[0]));
        frames[0][0] ^= 1;
        Assert.Empty(OpenAll(fromDialer, frames[0]));
        Assert.Empty(OpenAll(fromDialer, [1, 2, 3]));
    }

    [Fact]
    public async Task A_peer_with_a_different_cluster_key_or_peer_list_is_refused_and_the_rest_elect_a_leader()
    {
        await using var peers = await PeersInProcess.StartAsync(3);
        await using var outsider = peers.CreateOutsider(key: "not the key of this cluster");
        await using var other = peers.CreateOutsider(initial: ["p1"]);
        await Wait.UntilAsync(() => peers.Stores.Skip(1).All(s => s.RefusedConnections >= 2), "both are refused");

        var candidacy = new Candidacy("e", new CandidateId("p1", "x"), TimeSpan.FromSeconds(10));
        await Assert.ThrowsAsync<TimeoutException>(() =>
            outsider.AcquireAsync(candidacy, default).AsTask().WaitAsync(TimeSpan.FromSeconds(1)));
        await peers.Stores[0].AcquireAsync(candidacy, default).AsTask().WaitAsync(TimeSpan.FromSeconds(20));
    }

    private static ConnectionRefusal Verify(PeerList from, string to, PeerList by)
    {
        var (_, message, nonce) = Dial(from, to, Key);
        return Handshake.VerifyClaim(message, nonce, Key, by).Refusal;
    }

    private static (Claim Claim, byte[] Message, byte[] Nonce) Dial(PeerList from, string to, ClusterKey key)
    {
        var nonce = Handshake.CreateNonce();
        var claim = new Claim(from.Self, to, from.Fingerprint, Handshake.CreateNonce());
        return (claim, Handshake.Write(claim, nonce, key), nonce);
    }

    private static List<int> OpenAll(byte[] key, params byte[][] frames)
    {
        var receiving = new FrameSeal(key);
        return
        [
            .. frames.Select(f => receiving.Open(f)).TakeWhile(f => f is not null).Select(f => (int)f!.Value.Span[0]),
        ];
    }

    private static PeerList List(string self, string ids = "a,b,c", params string[] initial) =>
        new(self, ids.Split(',').ToDictionary(id => id, _ => new Uri("http://127.0.0.1:1")), initial);
}
