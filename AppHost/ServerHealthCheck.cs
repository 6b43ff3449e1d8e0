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
    /// How long one check retries. Aspire repeats a failed check only after a second or more, which would delay the
    /// workers.
    /// </summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var watch = Stopwatch.StartNew();
        var answer = await AskAsync(cancellationToken);
        while (answer.Status != HealthStatus.Healthy && watch.Elapsed < s_patience)
        {
            await Task.Delay(s_pause, cancellationToken);
            answer = await AskAsync(cancellationToken);
        }

        return answer;
    }

    private async Task<HealthCheckResult> AskAsync(CancellationToken cancellationToken)
    {
        try
        {
            await (server.Kind switch
            {
                "redis" => AskRedisAsync(cancellationToken),
                "etcd" => AskEtcdAsync(cancellationToken),
                _ => AskPostgresAsync(cancellationToken),
            });
            return HealthCheckResult.Healthy();
        }
        catch (Exception problem) when (problem is SocketException or IOException or NpgsqlException or HttpRequestException)
        {
            return HealthCheckResult.Unhealthy(problem.Message);
        }
    }

    /// <summary>Queries etcd's health endpoint, which returns 503 until etcd has a leader.</summary>
    private async Task AskEtcdAsync(CancellationToken cancellationToken)
    {
        // A proxy from the environment cannot reach this machine's loopback address.
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await client.GetStringAsync(new Uri($"{server.ConnectionString}/health"), cancellationToken);
    }

    private async Task AskPostgresAsync(CancellationToken cancellationToken)
    {
        await using var connection = new NpgsqlConnection(server.ConnectionString + ";Pooling=false");
        await connection.OpenAsync(cancellationToken);
    }

    private async Task AskRedisAsync(CancellationToken cancellationToken)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", server.Port, cancellationToken);
        await using var stream = client.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"AUTH {server.Password}\r\nPING\r\n"), cancellationToken);
        using var reader = new StreamReader(stream, Encoding.ASCII);
        var answers = (await reader.ReadLineAsync(cancellationToken), await reader.ReadLineAsync(cancellationToken));
        if (answers != ("+OK", "+PONG")) throw new IOException($"Unexpected response from Redis: {answers}");
    }
}
