using System.Globalization;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>The notification channel through which this process wakes one <see cref="SessionThread"/>.</summary>
/// <param name="connection">The connection that the thread owns.</param>
/// <param name="backend">The process ID of that connection's backend, which no other session has.</param>
/// <param name="observation">Sends the notifications on its session.</param>
internal sealed class WakeChannel(NpgsqlConnection connection, int backend, PostgresObservation observation)
{
    private readonly string _name = string.Create(CultureInfo.InvariantCulture, $"aspire_election_wake_{backend}");

    public Task ListenAsync(CancellationToken cancellationToken) => TryRunAsync($"LISTEN {_name}", cancellationToken);

    /// <summary>Stops listening, because the server signals each listener for every notification.</summary>
    public Task UnlistenAsync(CancellationToken cancellationToken) =>
        TryRunAsync($"UNLISTEN {_name}", cancellationToken);

    public void Notify() => observation.Wake(_name);

    /// <summary>Sends a notification without the thread pool, on a new connection.</summary>
    /// <remarks>
    /// On Unix, if a response arrives just as a synchronous read begins to wait, .NET leaves it to the pool to resume
    /// that read. Any further data on the socket resumes it directly.
    /// </remarks>
    public void NotifyBlocking()
    {
        try
        {
            using var sender = (NpgsqlConnection)((ICloneable)connection).Clone();
            sender.Open();
            using var notify = new NpgsqlCommand($"NOTIFY {_name}", sender);
            notify.ExecuteNonQuery();
        }
        catch (Exception)
        {
            // If the heartbeat stays overdue, its caller reports that.
        }
    }

    private async Task TryRunAsync(string statement, CancellationToken cancellationToken)
    {
        try
        {
            await connection.RunAsync([new(statement)], cancellationToken);
        }
        catch (Exception exception) when (PostgresErrors.IsServerError(exception))
        {
            // Without the channel, each wait runs to its end. If the session has ended, the next call reports that.
        }
    }
}
