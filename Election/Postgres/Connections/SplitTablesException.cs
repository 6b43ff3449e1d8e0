using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>The login and the connection initializer find different tables, and both are in use.</summary>
internal sealed class SplitTablesException(string loginSchema, string initializerSchema) : NpgsqlException(
    $"both the schema {loginSchema} of the login's search path and the schema {initializerSchema} of the connection " +
    "initializer have election tables in use; set the store's Schema option to the one whose election_terms has " +
    "this election, after you have copied its rows of election_ledger and election_log from the other");
