using AspireElection.AspNetCore.Admin;
using AspireElection.Resources;

namespace AspireElection.Topology.Tests;

/// <summary>What the commands of a replica send to the address that the store names, and for how long they pause.</summary>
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
    public async Task A_port_that_somebody_else_has_by_now_is_asked_for_nothing(string answer, string problem)
    {
        using var port = Replica(answer);
        Assert.EndsWith(problem, await ResignAsync(port), StringComparison.Ordinal);
        Assert.StartsWith("GET /_election ", Assert.Single(port.Heard), StringComparison.Ordinal);
        Assert.DoesNotContain(port.Heard, h => h.Contains(Token, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_replica_itself_is_shown_that_its_token_is_known_and_is_not_told_it()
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
    public async Task A_replica_that_wants_the_token_itself_is_told_nothing()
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
    public void A_pause_outlives_the_lease_that_the_workers_have(string? lease, int seconds)
    {
        var pause = PausedRenewals.Of(lease);
        Assert.Equal($"pause?for={seconds}s", pause.Drill);
        Assert.EndsWith($"for {seconds} s: another replica leads when it has run out", pause.Description, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lease_that_no_pause_outlives_is_said()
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

    /// <summary>Answers each GET alike, and takes each POST.</summary>
    private static AnsweringPort Replica(string about, string number = "") => new(heard => heard.StartsWith("GET ", StringComparison.Ordinal)
        ? AnsweringPort.Http("200 OK", heard.Contains("/number ", StringComparison.Ordinal) ? number : about)
        : AnsweringPort.Http("202 Accepted"));
}
