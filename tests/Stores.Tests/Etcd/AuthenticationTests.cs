using AspireElection.Stores.Etcd;
using AspireElection.Tests.Servers;
using Etcdserverpb;

namespace AspireElection.Tests.Etcd;

/// <summary>Authentication can be enabled and disabled while nodes with credentials are running.</summary>
public sealed class AuthenticationTests(EtcdServer server) : EtcdTests(server)
{
    private const string Password = "password-of-the-test";

    [Fact]
    public async Task A_leader_keeps_its_term_when_authentication_is_enabled_and_disabled()
    {
        await CreateUsersAsync();
        using var root = CreateClient(As("root"));
        var (leader, follower, observer) = (Store(As("node")), Store(As("node")), Store(As("node")));
        var grant = await Acquire(leader, CreateCandidacy("node-1"));
        var waiting = Campaign(follower, CreateCandidacy("node-2"));
        await UntilQueueLength(2);
        await observer.ListAsync(Election, TestCancellation);

        await EtcdHelpers.SendAsync(Admin, (c, callOptions) =>
            c.Users.AuthEnableAsync(new AuthEnableRequest(), callOptions));
        await AssertLeadsAsync(leader, grant.Term);
        // The observer's first request after authentication is enabled is a watch, which etcd refuses differently from
        // other requests.
        Assert.Equal("node-1", (await ObserveUntilAsync(observer, s => s.Leader is not null)).Leader?.NodeId);

        await EtcdHelpers.SendAsync(root, (c, callOptions) =>
            c.Users.AuthDisableAsync(new AuthDisableRequest(), callOptions));
        await AssertLeadsAsync(leader, grant.Term);

        await EtcdHelpers.SendAsync(Admin, (c, callOptions) =>
            c.Users.AuthEnableAsync(new AuthEnableRequest(), callOptions));
        await AssertLeadsAsync(leader, grant.Term);
        Assert.False(waiting.IsCompleted);
        await leader.ReleaseAsync(grant.Term, TestCancellation);
        await AssertLeadsAsync(follower, (await waiting.WaitAsync(WaitTimeout)).Term);
    }

    private string As(string user) => $"{Server.ConnectionString};Username={user};Password={Password}";

    private async Task AssertLeadsAsync(EtcdStore store, Term term)
    {
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, TestCancellation));
        await store.AppendAsync(term, "log", "entry", keep: 10, TestCancellation);
    }

    /// <summary>
    /// Creates the etcd users <c>root</c> and <c>node</c>, the latter with only the documented permissions.
    /// </summary>
    private async Task CreateUsersAsync()
    {
        await EtcdHelpers.SendAsync(Admin, (c, callOptions) =>
            c.Users.RoleAddAsync(new() { Name = "node" }, callOptions));
        foreach (var prefix in (string[])["election:", $"{Election}/"])
        {
            var permission = new Authpb.Permission
            {
                PermType = Authpb.Permission.Types.Type.Readwrite,
                Key = Google.Protobuf.ByteString.CopyFromUtf8(prefix),
                RangeEnd = EtcdKeys.EndOf(prefix),
            };
            await EtcdHelpers.SendAsync(
                Admin,
                (c, callOptions) =>
                    c.Users.RoleGrantPermissionAsync(new() { Name = "node", Perm = permission }, callOptions));
        }

        foreach (var user in (string[])["root", "node"])
        {
            await EtcdHelpers.SendAsync(
                Admin,
                (c, callOptions) => c.Users.UserAddAsync(new() { Name = user, Password = Password }, callOptions));
            await EtcdHelpers.SendAsync(
                Admin, (c, callOptions) => c.Users.UserGrantRoleAsync(new() { User = user, Role = user }, callOptions));
        }
    }
}
