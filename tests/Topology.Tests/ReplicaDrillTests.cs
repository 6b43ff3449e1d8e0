using AspireElection.AspNetCore.Admin;
using AspireElection.Resources;

namespace AspireElection.Topology.Tests;

/// <summary>
/// Tests what a replica's Aspire dashboard commands send to the address recorded in the store, and how long a renewal
/// pause lasts.
/// </summary>
public sealed class ReplicaDrillTests
{
    private const string Token = "the workers' own token";
    private const string ExpectedReplicaJson =
        """[{"election":"e","nodeId":"n1","instanceId":"aaaaaaaa","role":"leader"}]""";

    [Theory]
    [InlineData("[]", "is not n1; the command was not sent")]
    [InlineData("""[{"election":"e","nodeId":"n1","instanceId":"bbbbbbbb"}]""", "is not n1; the command was not sent")]
    [InlineData(
        """[{"election":"another","nodeId":"n1","instanceId":"aaaaaaaa"}]""", "is not n1; the command was not sent")]
    [InlineData("[null]", "is not n1; the command was not sent")]
    [InlineData("Welcome!", "is not an election node; the command was not sent")]
    public async Task No_command_is_sent_when_another_process_now_listens_on_the_port_of_the_replica(
        string response, string problem)
    {
        using var port = StartFakeReplica(response);
        Assert.EndsWith(problem, await ResignAsync(port), StringComparison.Ordinal);
        Assert.StartsWith("GET /_election ", Assert.Single(port.Requests), StringComparison.Ordinal);
        Assert.DoesNotContain(port.Requests, h => h.Contains(Token, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_replica_command_carries_a_proof_of_the_admin_token_but_not_the_token_itself()
    {
        const string nonce = "0123456789abcdef0123456789abcdef";
        using var port = StartFakeReplica(ExpectedReplicaJson, nonce);
        Assert.Null(await ResignAsync(port));
        Assert.Equal(
            ["GET /_election", "GET /_election/e/number", "POST /_election/e/resign"],
            port.Requests.Select(h => string.Join(' ', h.Split(' ').Take(2))));
        Assert.DoesNotContain(port.Requests, h => h.Contains(Token, StringComparison.Ordinal));
        var code = DrillProof.ComputeSignature(Token, nonce, "n1#aaaaaaaa", "/_election/e/resign");
        Assert.Contains(
            $"Authorization: Election-Proof {nonce}:{code}", port.Requests.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_command_is_sent_to_a_replica_that_does_not_support_admin_token_proofs()
    {
        using var port = StartFakeReplica(ExpectedReplicaJson);
        Assert.Equal("n1 runs an older version or has no admin token; update it", await ResignAsync(port));
        Assert.DoesNotContain(port.Requests, h =>
            h.StartsWith("POST", StringComparison.Ordinal) || h.Contains(Token, StringComparison.Ordinal));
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
    public void A_renewal_pause_lasts_longer_than_the_lease_duration_of_the_workers(string? leaseDuration, int seconds)
    {
        var pause = PausedRenewals.FromLeaseDuration(leaseDuration);
        Assert.Equal($"pause?for={seconds}s", pause.Command);
        Assert.EndsWith(
            $"for {seconds} s. Another replica takes over when the lease expires",
            pause.Description,
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_pause_renewals_command_says_the_leader_stays_if_the_lease_outlasts_the_maximum_pause()
    {
        var pause = PausedRenewals.FromLeaseDuration("10m");
        Assert.Equal("pause?for=300s", pause.Command);
        Assert.EndsWith(
            "The lease lasts longer, so the leader does not change", pause.Description, StringComparison.Ordinal);
    }

    private static Task<string?> ResignAsync(StubHttpServer port)
    {
        var replica = new ReportedMember("n1", "aaaaaaaa", port.Address, "leader", 7, DateTimeOffset.UnixEpoch);
        return new ReportedElection("e", null, [replica])
            .SendCommandAsync(replica, "resign", Token, CancellationToken.None);
    }

    /// <summary>
    /// Starts a fake replica that returns the given status and nonce for GET requests and accepts every POST.
    /// </summary>
    private static StubHttpServer StartFakeReplica(string statusBody, string nonce = "") => new(request =>
        request.StartsWith("GET ", StringComparison.Ordinal)
            ? StubHttpServer.Http("200 OK", request.Contains("/number ", StringComparison.Ordinal) ? nonce : statusBody)
            : StubHttpServer.Http("202 Accepted"));
}
