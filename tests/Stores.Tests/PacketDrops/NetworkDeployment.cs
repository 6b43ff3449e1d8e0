using System.Diagnostics;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.PacketDrops;

/// <summary>PostgreSQL and replicas of <c>tests/Apps/NetworkNode</c>, each on a host of a test network.</summary>
internal sealed class NetworkDeployment : IAsyncDisposable
{
    /// <summary>A few default lease durations and a slow start. TCP itself needs 15 minutes or more.</summary>
    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(90);

    private readonly WorkerProcesses _processes = [];
    private PostgresServer? _server;

    public TestNetwork Network { get; } = new();

    public async Task StartServerAsync()
    {
        await Network.CreateAsync();
        _server = PostgresServer.OnUnixSocket(
            $"-c listen_addresses={TestNetwork.AddressOf(TestNetwork.Server)}", Network.LauncherOf(TestNetwork.Server));
        await _server.StartAsync();
        await File.AppendAllTextAsync($"{_server.Folder}/data/pg_hba.conf", "host all all samenet trust\n");
        await QueryAsync("SELECT pg_reload_conf(); CREATE TABLE orders (id int); CREATE SEQUENCE attempts");
    }

    public async Task<NetworkReplica> StartReplicaAsync(params string[] settings)
    {
        var host = await Network.AddClientAsync();
        string[] command = [.. Network.LauncherOf(host), "dotnet", Command.AssemblyPath("NetworkNode"), .. settings];
        var server = TestNetwork.AddressOf(TestNetwork.Server);
        string[] variables =
        [
            $"ConnectionStrings__db={_server!.ConnectionString};Host={server};Maximum Pool Size=120",
            $"AspireElection__NodeId=replica-{host}",
            // Replicas on separate machines cannot see each other's processes.
            "AspireElection__FailoverOnProcessExit=false",
        ];
        var process = new WorkerProcess(new ProcessStartInfo(command[0], command[1..]), variables);
        return new NetworkReplica(host, _processes.Track(process));
    }

    /// <summary>Ends a replica without the server learning of it.</summary>
    public async Task VanishAsync(NetworkReplica replica)
    {
        await Network.CutOffAsync(replica.Host);
        Signal.Send(replica.Process.Id, Signal.Kill);
    }

    /// <summary>Silences the replica's sessions that match a condition on <c>pg_stat_activity</c>.</summary>
    public async Task SilenceAsync(NetworkReplica replica, string condition)
    {
        var ports = await QueryAsync(
            "SELECT string_agg(client_port::text, ',') FROM pg_stat_activity " +
            $"WHERE client_addr = '{TestNetwork.AddressOf(replica.Host)}' AND {condition}");
        await Network.DropAsync(replica.Host, (string)ports!);
    }

    public Task<object?> QueryAsync(string sql) => _server!.QueryAsync(sql);

    public Task UntilTrueAsync(string sql) =>
        Wait.UntilAsync(async () => await QueryAsync(sql) is true, sql, _processes.GetOutput, RecoveryLimit);

    public Task UntilAsync(Func<bool> condition, string description, TimeSpan? within = null) =>
        Wait.UntilAsync(condition, description, _processes.GetOutput, within ?? RecoveryLimit);

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        if (_server is not null)
            await _server.DisposeAsync();
        await Network.DisposeAsync();
    }
}

internal sealed record NetworkReplica(int Host, WorkerProcess Process)
{
    /// <summary>Returns the words of the output lines that start with a keyword.</summary>
    public List<string[]> Printed(string keyword) =>
        [.. Process.Output.Select(line => line.Split(' ')).Where(words => words[0] == keyword)];
}
