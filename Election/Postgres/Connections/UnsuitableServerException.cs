using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>A server cannot host the election. The message says what was found and what to do.</summary>
internal sealed class UnsuitableServerException(string message) : NpgsqlException(message);
