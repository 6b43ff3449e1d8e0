using AspireElection.AspNetCore.Admin;
using AspireElection.Resources;

namespace AspireElection.Topology.Tests;

/// <summary>
/// Tests what a replica's commands send to the address recorded in the store, and how long a pause lasts.
/// </summary>
public sealed class ReplicaDrillTests
{
    private const string Token = "the workers' own token";
    private const string Itself = """[{"election":"e","nodeId":"n1","instanceId":"aaaaaaaa","role":"leader"}]""";

    [Theory]
    [InlineData("[]", "answers another than n1: nothing was sent")]
    [InlineData("""[{"election":"e","nodeId":"n1","instanceId":"bbbbbbbb"}]""", "answers another than n1: nothing was sent")]
    [InlineData("""[{"election":"another","nodeId":"n1","instanceId":"aaaaaaaa"}]""", "answers another than n1: nothing was sent")]
    [InlineData("[null]", "answers another than n1: nothing was sent")]
    [InlineData("Welcome!", "is no worker: nothing was sent")]
    public async Task No_command_is_sent_when_another_process_now_listens_on_the_port_of_the_replica(string answer, string problem)
    {
        using var port = Replica(answer);
        Assert.EndsWith(problem, await ResignAsync(port), StringComparison.Ordinal);
        Assert.StartsWith("GET /_election ", Assert.Single(port.Heard), StringComparison.Ordinal);
        Assert.DoesNotContain(port.Heard, h => h.Contains(Token, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_command_carries_a_proof_of_the_token_but_not_the_token_itself()
    {
        const string number = "0123456789abcdef0123456789abcdef";
        using var port = Replica(Itself, number);
        Assert.Null(await ResignAsync(port));
        Assert.Equal(["GET /_election", "GET /_election/e/number", "POST /_election/e/resign"], port.Heard.Select(h => string.Join(' ', h.Split(' ').Take(2))));
        Assert.DoesNotContain(port.Heard, h => h.Contains(Token, StringComparison.Ordinal));
        var code = DrillProof.CodeOf(Token, number, "n1#aaaaaaaa", "/_election/e/resign");
        Assert.Contains($"Authorization: Election-Proof {number}:{code}", port.Heard.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_command_is_sent_to_a_replica_that_does_not_support_token_proofs()
    {
        using var port = Replica(Itself);
        Assert.Equal("n1 is of an older version, or has no token: update it", await ResignAsync(port));
        Assert.DoesNotContain(port.Heard, h => h.StartsWith("POST", StringComparison.Ordinal) || h.Contains(Token, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, 15)]
    [InlineData("", 15)]
    [InlineData("no duration", 15)]
    [InlineData("500ms", 2)]
    [InlineData("2s", 3)]
    [InlineData("2500ms", 5)]
    [InlineData("20s", 30)]
    [InlineData("00:02:00", 180)]
    public void A_pause_lasts_longer_than_the_lease_duration_of_the_workers(string? lease, int seconds)
    {
        var pause = PausedRenewals.Of(lease);
        Assert.Equal($"pause?for={seconds}s", pause.Drill);
        Assert.EndsWith($"for {seconds} s: another replica leads when it has run out", pause.Description, StringComparison.Ordinal);
    }

    [Fact]
    public void The_pause_description_says_so_when_the_lease_outlasts_the_maximum_pause()
    {
        var pause = PausedRenewals.Of("10m");
        Assert.Equal("pause?for=300s", pause.Drill);
        Assert.EndsWith("its lease is longer, and it stays the leader", pause.Description, StringComparison.Ordinal);
    }

    private static Task<string?> ResignAsync(AnsweringPort port)
    {
        var replica = new MemberSeen("n1", "aaaaaaaa", port.Address, "leader", 7, DateTimeOffset.UnixEpoch);
        return new WorkersElection("e", null, [replica]).DrillAsync(replica, "resign", Token, CancellationToken.None);
    }

    /// <summary>
    /// Starts a fake replica that returns the given status and nonce for GET requests and accepts every POST.
    /// </summary>
    private static AnsweringPort Replica(string about, string number = "") => new(heard => heard.StartsWith("GET ", StringComparison.Ordinal)
        ? AnsweringPort.Http("200 OK", heard.Contains("/number ", StringComparison.Ordinal) ? number : about)
        : AnsweringPort.Http("202 Accepted"));
}
