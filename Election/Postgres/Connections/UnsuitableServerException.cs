using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Thrown when a server cannot host the election. The message describes the problem and how to fix it.
/// </summary>
internal sealed class UnsuitableServerException(string message) : NpgsqlException(message);
