using System.Net;
using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Resources;

namespace AspireElection.Tests.AppHost;

/// <summary>Tests which projects the AppHost warns about if they campaign in the same election.</summary>
public sealed class SharedElectionTests
{
    [Theory]
    [InlineData("outbox", "outbox", true)]
    [InlineData("api outbox", "outbox", true)]
    [InlineData("outbox", "worker outbox", true)]
    [InlineData("shop outbox", "shop outbox", true)]
    [InlineData("api outbox", "worker outbox", false)]
    [InlineData("outbox api", "outbox worker", false)]
    public async Task Two_projects_are_reported_unless_each_also_has_a_separate_election(
        string apiElections, string workerElections, bool isReported)
    {
        var builder = DistributedApplication.CreateBuilder(
            new DistributedApplicationOptions { DisableDashboard = true });
        var api = AddProject(builder, "api", apiElections);
        var worker = AddProject(builder, "worker", workerElections);
        var outbox = ProjectElections.Of(builder.Resources).Single(election => election.Name == "outbox");
        using var leader = await ConnectAsync("api-1");
        using var follower = await ConnectAsync("worker-1");

        outbox.Update(new(api, leader, AppHostProtocol.LeaderRole, Term: 1, Work: null));
        outbox.Update(new(worker, follower, AppHostProtocol.FollowerRole, Term: 1, Work: null));

        Assert.Equal(isReported, outbox.FindRivals() is { One: "api", Other: "worker" });
    }

    [Theory]
    [InlineData("cleanup migrations", "cleanup migrations", null)]
    [InlineData("cleanup", "cleanup mail", "only 'worker' has mail")]
    [InlineData("cleanup mail", "", "only 'api' has cleanup, mail")]
    [InlineData("migrations", "migrations", "they have no job or service in common")]
    [InlineData("", "", "they have no job or service in common")]
    [InlineData("cleanup", null, null)]
    public async Task Two_projects_are_reported_if_their_known_work_differs(
        string apiWork, string? workerWork, string? difference)
    {
        using var connection = await ConnectAsync("replica");

        var rivals = Rivals.Compare(CreateReport("api", apiWork), CreateReport("worker", workerWork));

        Assert.Equal(difference, rivals?.Difference);

        ReplicaReport CreateReport(string project, string? work) => new(
            new ProjectResource(project),
            connection,
            AppHostProtocol.FollowerRole,
            Term: 1,
            new(new Dictionary<string, string>(), [])
            {
                OwnWork = work?.Split(' ', StringSplitOptions.RemoveEmptyEntries),
                PendingMigrations = work is null ? "The election has not started." : null,
            });
    }

    private static ProjectResource AddProject(IDistributedApplicationBuilder builder, string name, string elections)
    {
        var project = builder.AddResource(new ProjectResource(name));
        foreach (var election in elections.Split(' '))
            project.WithElection(election);
        return project.Resource;
    }

    private static async Task<ReplicaConnection> ConnectAsync(string replica)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var accepted = await listener.AcceptSocketAsync();
        return new(replica, accepted.RemoteEndPoint!, new MessageSocket(accepted), TimeProvider.System);
    }
}
