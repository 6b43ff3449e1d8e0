using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using AspireElection.AppHost.Servers;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace AspireElection.AppHost;

/// <summary>Checks that a local server responds to a request. Its port opens before it is ready.</summary>
internal sealed class ServerHealthCheck(LocalServer server) : IHealthCheck
{
    /// <summary>
    /// How long one health check keeps retrying. Aspire repeats a failed check only after a second or more, which would
    /// delay the start of the workers.
    /// </summary>
    private static readonly TimeSpan s_retryTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(50);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var watch = Stopwatch.StartNew();
        var result = await ProbeAsync(cancellationToken);
        while (result.Status != HealthStatus.Healthy && watch.Elapsed < s_retryTimeout)
        {
            await Task.Delay(s_retryInterval, cancellationToken);
            result = await ProbeAsync(cancellationToken);
        }

        return result;
    }

    private async Task<HealthCheckResult> ProbeAsync(CancellationToken cancellationToken)
    {
        try
        {
            await (server.Kind switch
            {
                "redis" => ProbeRedisAsync(cancellationToken),
                "etcd" => ProbeEtcdAsync(cancellationToken),
                _ => ProbePostgresAsync(cancellationToken),
            });
            return HealthCheckResult.Healthy();
        }
        catch (Exception exception)
            when (exception is SocketException or IOException or NpgsqlException or HttpRequestException)
        {
            return HealthCheckResult.Unhealthy(exception.Message);
        }
    }

    /// <summary>Queries etcd's health endpoint, which returns 503 until etcd has a leader.</summary>
    private async Task ProbeEtcdAsync(CancellationToken cancellationToken)
    {
        // A proxy from the environment cannot reach this machine's loopback address.
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await client.GetStringAsync(new Uri($"{server.ConnectionString}/health"), cancellationToken);
    }

    private async Task ProbePostgresAsync(CancellationToken cancellationToken)
    {
        await using var connection = new NpgsqlConnection(server.ConnectionString + ";Pooling=false");
        await connection.OpenAsync(cancellationToken);
    }

    private async Task ProbeRedisAsync(CancellationToken cancellationToken)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", server.Port, cancellationToken);
        await using var stream = client.GetStream();
        // Garnet does not accept inline commands.
        var request = $"*2\r\n$4\r\nAUTH\r\n${server.Password.Length}\r\n{server.Password}\r\n*1\r\n$4\r\nPING\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request), cancellationToken);
        using var reader = new StreamReader(stream, Encoding.ASCII);
        var responses = (await reader.ReadLineAsync(cancellationToken), await reader.ReadLineAsync(cancellationToken));
        if (responses != ("+OK", "+PONG")) throw new IOException($"Unexpected response from Redis: {responses}");
    }
}
