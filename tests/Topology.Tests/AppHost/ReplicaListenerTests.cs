using System.Net.Sockets;
using AspireElection.Hosting;
using AspireElection.Resources;

namespace AspireElection.Tests.AppHost;

/// <summary>Tests the AppHost's side of the connection, with the test acting as the replica.</summary>
public sealed class ReplicaListenerTests : IAsyncLifetime
{
    private const string Token = "the replicas' own token";

    private readonly CancellationTokenSource stopping = new(TimeSpan.FromMinutes(1));
    private readonly ReplicaListener listener = new(Token, TimeProvider.System);
    private Task running = Task.CompletedTask;

    public ValueTask InitializeAsync()
    {
        running = listener.RunAsync((_, stop) => Task.Delay(Timeout.Infinite, stop), stopping.Token);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await running;
        listener.Dispose();
        stopping.Dispose();
    }

    [Theory]
    [InlineData(AppHostProtocol.Ok, "is resigning term 7", true)]
    [InlineData(AppHostProtocol.Error, "is not the leader", false)]
    public async Task A_command_reaches_only_its_replica_and_returns_its_response(
        string outcome, string message, bool isSuccess)
    {
        using var other = await JoinAsync("api-1");
        using var replica = await JoinAsync("api-2");

        var command = ResignAsync("api-2");
        Assert.Equal(["resign", "shop"], await replica.ReceiveAsync(stopping.Token));
        await replica.SendAsync([outcome, message, "a field of a later version"], stopping.Token);

        var result = await command;
        Assert.Equal((isSuccess, $"api-2 {message}"), (result.Success, result.Message));
    }

    [Fact]
    public async Task A_command_fails_if_the_replica_disconnects_before_responding()
    {
        (await JoinAsync("api-1")).Dispose();

        var result = await ResignAsync("api-1");

        Assert.Equal((false, "api-1 did not respond; it may still run the command"), (result.Success, result.Message));
    }

    [Fact]
    public async Task A_replica_with_another_token_is_refused()
    {
        using var replica = await ConnectAsync();

        await Assert.ThrowsAsync<IOException>(() =>
            AppHostProtocol.AuthenticateAppHostAsync(replica, "api-1", "another token of some length", stopping.Token));

        await Assert.ThrowsAnyAsync<IOException>(() => replica.ReceiveAsync(stopping.Token));
        Assert.Equal("api-1 is not connected to the AppHost", (await ResignAsync("api-1")).Message);
    }

    [Fact]
    public async Task A_second_process_with_the_name_of_a_connected_replica_does_not_displace_it()
    {
        using var replica = await JoinAsync("api-1");
        var connection = listener.Find("api-1");

        using var child = await JoinAsync("api-1");

        await Assert.ThrowsAnyAsync<IOException>(() => child.ReceiveAsync(stopping.Token));
        Assert.Same(connection, listener.Find("api-1"));
    }

    private Task<ExecuteCommandResult> ResignAsync(string replica) =>
        WorkerCommands.RunAsync(listener, replica, AppHostProtocol.Resign, "shop", stopping.Token);

    private async Task<MessageSocket> JoinAsync(string name)
    {
        var replica = await ConnectAsync();
        await AppHostProtocol.AuthenticateAppHostAsync(replica, name, Token, stopping.Token);
        await Wait.UntilTrueAsync(
            $"{name} is connected", Wait.Startup, () => listener.Find(name) is null ? "it is not" : null);
        return replica;
    }

    private async Task<MessageSocket> ConnectAsync()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.Endpoint, stopping.Token);
        return new MessageSocket(socket);
    }
}
