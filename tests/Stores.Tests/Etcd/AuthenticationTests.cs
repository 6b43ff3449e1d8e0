using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using Etcdserverpb;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Authentication can be enabled and disabled while nodes with credentials are running.</summary>
public sealed class AuthenticationTests(EtcdServer server) : EtcdTests(server)
{
    private const string Password = "password-of-the-test";

    [Fact]
    public async Task A_leader_keeps_its_term_when_authentication_is_enabled_and_disabled()
    {
        await CreateUsersAsync();
        using var root = Calls(As("root"));
        var (leader, follower, observer) = (Store(As("node")), Store(As("node")), Store(As("node")));
        var grant = await Acquire(leader, Stand("node-1"));
        var waiting = Campaign(follower, Stand("node-2"));
        await UntilInLine(2);
        await observer.ListAsync(Election, Ending);

        await EtcdFacts.AskAsync(Admin, (c, head) => c.Users.AuthEnableAsync(new AuthEnableRequest(), head));
        await AssertLeadsAsync(leader, grant.Term);
        // This store's first request after the change is a watch, which etcd refuses differently.
        Assert.Equal("node-1", (await SightedAsync(observer, s => s.Leader is not null)).Leader?.NodeId);

        await EtcdFacts.AskAsync(root, (c, head) => c.Users.AuthDisableAsync(new AuthDisableRequest(), head));
        await AssertLeadsAsync(leader, grant.Term);

        await EtcdFacts.AskAsync(Admin, (c, head) => c.Users.AuthEnableAsync(new AuthEnableRequest(), head));
        await AssertLeadsAsync(leader, grant.Term);
        Assert.False(waiting.IsCompleted);
        await leader.ReleaseAsync(grant.Term, Ending);
        await AssertLeadsAsync(follower, (await waiting.WaitAsync(Bound)).Term);
    }

    private string As(string user) => $"{Server.ConnectionString};Username={user};Password={Password}";

    private async Task AssertLeadsAsync(EtcdStore store, Term term)
    {
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, Ending));
        await store.AppendAsync(term, "log", "entry", keep: 10, Ending);
    }

    /// <summary>Creates <c>root</c>, and <c>node</c> with only the documented permissions.</summary>
    private async Task CreateUsersAsync()
    {
        await EtcdFacts.AskAsync(Admin, (c, head) => c.Users.RoleAddAsync(new() { Name = "node" }, head));
        foreach (var prefix in (string[])["election:", $"{Election}/"])
        {
            var permission = new Authpb.Permission
            {
                PermType = Authpb.Permission.Types.Type.Readwrite,
                Key = Google.Protobuf.ByteString.CopyFromUtf8(prefix),
                RangeEnd = EtcdKeys.EndOf(prefix),
            };
            await EtcdFacts.AskAsync(
                Admin, (c, head) => c.Users.RoleGrantPermissionAsync(new() { Name = "node", Perm = permission }, head));
        }

        foreach (var user in (string[])["root", "node"])
        {
            await EtcdFacts.AskAsync(
                Admin, (c, head) => c.Users.UserAddAsync(new() { Name = user, Password = Password }, head));
            await EtcdFacts.AskAsync(
                Admin, (c, head) => c.Users.UserGrantRoleAsync(new() { User = user, Role = user }, head));
        }
    }
}
