using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Tests a Redis user that has only the ACL permissions that the store's permission error recommends.
/// </summary>
public sealed class PermissionTests(RedisServer server) : RedisTests(server)
{
    private const string Secret = "a-secret-of-the-user";

    [Fact]
    public async Task The_recommended_permissions_are_sufficient_for_every_operation()
    {
        await using var store = await StoreForUserAsync("sufficient", RedisErrors.Permissions);
        var id = new CandidateId("node-1", "1");
        var grant = await store.AcquireAsync(
            new Candidacy("permissions", id, WaitTimeout) { FailoverOnDisconnect = true }, CancellationToken.None)
            .AsTask()
            .WaitAsync(WaitTimeout);
        var leaderChannel = RedisKeys.LeaderChannel("election:0:permissions:", grant.Term.Token);
        await Until(
            async () => (long)((RedisResult[])(await Admin.ExecuteAsync("PUBSUB", "NUMSUB", leaderChannel))!)[1] == 1,
            "the leader subscribes on its dedicated connection");
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, WaitTimeout, CancellationToken.None));
        Assert.Single(
            await store.HeartbeatAsync(new Member("permissions", id, Role.Leader, 0, null, 0), CancellationToken.None));
        Assert.Single(await store.ListAsync("permissions", CancellationToken.None));
        Assert.Equal(0, await store.RemoveStaleAsync("permissions", WaitTimeout, CancellationToken.None));
        await store.WriteAsync(grant.Term, "key", "value", CancellationToken.None);
        await store.AppendAsync(grant.Term, "log", "entry", 5, CancellationToken.None);
        Assert.Equal("value", (await store.ReadAsync("permissions", "", CancellationToken.None))["key"]);
        Assert.Equal(["entry"], await store.ReadLogAsync("permissions", "log", CancellationToken.None));
        await using (var sightings = store.ObserveAsync("permissions", CancellationToken.None).GetAsyncEnumerator())
        {
            Assert.True(await sightings.MoveNextAsync());
            Assert.Equal(grant.Term.Token, sightings.Current.Leader?.Term);
        }

        await store.ReleaseAsync(grant.Term, CancellationToken.None);
        await store.LeaveAsync("permissions", id, CancellationToken.None);
    }

    [Theory]
    [InlineData(" +hset ", " ")]
    [InlineData(" +evalsha ", " ")]
    [InlineData("~election:*", "~other:*")]
    public async Task The_error_for_a_missing_permission_lists_all_required_permissions(
        string permission, string replacement)
    {
        var permissions = RedisErrors.Permissions.Replace(permission, replacement, StringComparison.Ordinal);
        await using var store = await StoreForUserAsync("poor", permissions);
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () =>
                store.AcquireAsync(
                    new Candidacy("permissions", new CandidateId("node-1", "1"), WaitTimeout), CancellationToken.None)
                    .AsTask()
                    .WaitAsync(WaitTimeout));
        Assert.EndsWith($"ACL SETUSER <user> {RedisErrors.Permissions}", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, error.ToString(), StringComparison.Ordinal);
    }

    private async Task<RedisStore> StoreForUserAsync(string user, string permissions)
    {
        await Admin.ExecuteAsync(
            "ACL",
            [
                "SETUSER",
                user,
                "reset",
                "on",
                $">{Secret}",
                .. permissions.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            ]);
        return new RedisStore(
            await ConnectAsync($"127.0.0.1:{Server.Port},user={user},password={Secret}"), BootClock.Instance);
    }
}
